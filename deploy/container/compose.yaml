# An edge of a private network (docs/operating/containers.md). The file .env in this folder sets:
#   DOMAIN            on the first server, the suffix of the new network
#   INVITATION        on every other server
#   OPTIONS           further options of `inxt network create` or `inxt edge join`, such as --address 203.0.113.7
#   APPARMOR_PROFILE  inxt-container, after that profile is loaded
#   INXT_VERSION      the release, whose archive is in this folder
name: inxt
services:
  edge:
    image: localhost/inxt:${INXT_VERSION:?set it to the version of the release archive}
    pull_policy: never
    build:
      context: .
      dockerfile: Containerfile
      args:
        VERSION: ${INXT_VERSION:?set it to the version of the release archive}
    # The edge finds the addresses of the host, and sees those of its visitors.
    network_mode: host
    environment:
      DOMAIN: ${DOMAIN:-}
      INVITATION: ${INVITATION:-}
      OPTIONS: ${OPTIONS:-}
      INXT_SKIP_BACKUP:
      INXT_SKIP_TRIAL:
      HOME: /var/cache/inxt
    entrypoint:
      # The edge runs without root, may open low ports, and can gain no other privilege.
      - setpriv-ports
      - --inh-caps=+net_bind_service
      - --ambient-caps=+net_bind_service
      - --no-new-privs
      - sh
      - -efc
      - |
        if [ $$# -gt 0 ]; then
          exec inxt "$$@"
        elif [ -n "$$INVITATION" ]; then
          # Every user of the host can read the arguments of a process.
          echo "$$INVITATION" > /tmp/invitation
          set -- edge join /tmp/invitation
        elif [ -n "$$DOMAIN" ]; then
          set -- network create --domain "$$DOMAIN"
        elif [ -e /var/lib/inxt/contracts.json ]; then
          set -- edge join
        else
          echo 'Set DOMAIN in .env to create a network, or INVITATION to join one.' >&2
          exit 1
        fi
        exec inxt "$$@" --foreground $$OPTIONS
      - sh
    init: true
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]
    # Docker's own profiles forbid the sandboxes of functions and stores.
    security_opt:
      - seccomp=seccomp.json
      - apparmor=${APPARMOR_PROFILE:-}
    volumes:
      - data:/var/lib/inxt
      - home:/var/cache/inxt
    healthcheck:
      # The image has no curl, and starting Node.js each time would cost more than an idle edge.
      test:
        - CMD
        - bash
        - -ec
        - |
          read -r admin < /var/lib/inxt/admin-address || admin=127.0.0.1:9480
          exec 3<>"/dev/tcp/$${admin/://}"
          printf 'GET /readyz?visitors HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' >&3
          tail -n 1 <&3 | tee /dev/stderr | grep -qx serving
      interval: 10s
      timeout: 10s
      start_period: 90s
    restart: unless-stopped
    # A minute to hand data over, edge.shutdownDelayMs, http.drainMs and 30 s for the work of functions, with a margin.
    stop_grace_period: 4m
    logging:
      driver: json-file
      options: { max-size: 20m, max-file: "5" }
volumes:
  data:
  home:
