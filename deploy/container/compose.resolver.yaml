# The resolver of a household (docs/resolver/installation.md). The file .env in this folder sets:
#   COMPOSE_FILE  compose.resolver.yaml
#   TZ            the time zone of schedules, such as Europe/Berlin
#   INXT_VERSION  the release, whose archive is in this folder
name: inxt-resolver
services:
  resolver:
    image: localhost/inxt:${INXT_VERSION:?set it to the version of the release archive}
    pull_policy: never
    build:
      context: .
      dockerfile: Containerfile
      args:
        VERSION: ${INXT_VERSION:?set it to the version of the release archive}
    # Behind Docker's NAT, the resolver would see neither the home network nor the MAC addresses of its devices.
    network_mode: host
    environment:
      TZ: ${TZ:?set it to your time zone, such as Europe/Berlin}
      HOME: /var/cache/inxt
      XDG_CONFIG_HOME: /var/lib
      XDG_CACHE_HOME: /var/cache
    entrypoint:
      # The resolver runs without root, may open low ports, and can gain no other privilege.
      - setpriv-ports
      - --inh-caps=+net_bind_service
      - --ambient-caps=+net_bind_service
      - --no-new-privs
      - sh
      - -ec
      - |
        umask 077
        # Only the first start writes these settings.
        [ -e /var/lib/inxt/resolver.yaml ] || cat > /var/lib/inxt/resolver.yaml <<END
        listen: [0.0.0.0:53, "[::]:53"]
        allow: [local]
        page: 0.0.0.0:5380
        queryLog: clients
        block: [https://adguardteam.github.io/AdGuardSDNSFilter/Filters/filter.txt]
        END
        exec "$$@"
      - sh
    command: [inxt, resolver, --listen, "127.0.0.1:53"]
    init: true
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]
    volumes:
      - settings:/var/lib/inxt
      - cache:/var/cache/inxt
    healthcheck:
      # A DNS query for localhost, with the id "ok". The image has no dig.
      test:
        - CMD
        - bash
        - -ec
        - |
          exec 3<>/dev/udp/127.0.0.1/53
          printf 'ok\1\0\0\1\0\0\0\0\0\0\11localhost\0\0\1\0\1' >&3
          [ "$$(timeout 5 head -c 2 <&3)" = ok ]
      interval: 10s
      timeout: 10s
      start_period: 3m
    restart: unless-stopped
    logging:
      driver: json-file
      options: { max-size: 20m, max-file: "5" }
volumes:
  settings:
  cache:
