# Alert rules for Prometheus. Scrape the admin interface of each edge (docs/operating/monitoring.md), and name this
# file under `rule_files`.
groups:
  - name: inxt-edge
    rules:
      - alert: EdgeDown
        expr: up{job="inxt"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: DNS stops naming this edge within seconds. Read the log of the service.
      - alert: EdgeNotReady
        expr: inxt_ready == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not been serving for 15 minutes"
          description: The first start reads the whole history of the chain. `inxt doctor` shows what else may be missing.
      - alert: PortsUnreachable
        expr: inxt_unreachable_ports > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Other edges cannot reach {{ $value }} ports of {{ $labels.instance }}"
          description: DNS does not list this edge. Open the ports in its firewall; `inxt doctor` names them.
      - alert: EdgeSick
        expr: inxt_problem{kind!="stale"} == 1 or inxt_warning{kind=~"probes|damage"} == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has a problem: {{ $labels.kind }}"
          description: Visitors or changes are affected. `inxt doctor` names the cause and the solution.
      - alert: EdgeNeedsAttention
        # All kinds without a rule of their own, including those of later releases.
        expr: inxt_warning{kind!~"probes|damage|edge|certificate|signature|credential|delegation|errors|origin|record|service"} == 1 or inxt_problem{kind="stale"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a problem: {{ $labels.kind }}"
          description: "`sudo inxt doctor` on that server names the cause and the solution."
      - alert: NetworkNeedsAttention
        expr: max by (kind) (inxt_warning{kind=~"edge|certificate|signature|credential|delegation|errors"}) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The network has a problem: {{ $labels.kind }}"
          description: "`inxt status` names the edges, sites or domains, and what to do."
      - alert: TargetFailing
        expr: max by (kind, subject) (inxt_problem_subject{kind=~"origin|record|service"}) == 1 or on (kind) max by (kind) (inxt_warning{kind=~"origin|record|service"}) == 1
        labels: { severity: critical }
        annotations:
          summary: "A health check of {{ $labels.subject }} fails: {{ $labels.kind }}"
          description: "`inxt doctor` names the target and the reason, and says whether visitors are affected."
      - alert: CertificateExpiring
        expr: min by (host) (inxt_certificate_expiry_timestamp_seconds) - time() < 86400
        labels: { severity: critical }
        annotations:
          summary: "The certificate of {{ $labels.host }} expires within a day, or has expired"
          description: "`inxt status` shows why its orders fail."
      - alert: SignatureExpiring
        expr: min by (zone) (inxt_signature_expiry_timestamp_seconds) - time() < 86400
        labels: { severity: critical }
        annotations:
          summary: "Signatures of {{ $labels.zone }} expire within a day, or have expired"
          description: Validating resolvers then reject the zone. `inxt status` says how to sign it again.
      - alert: ChainDelayed
        expr: inxt_chain_healthy == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not follow the chain"
          description: The edge serves the names that it knows. Check the endpoints of chain.rpc, or add another one.
      - alert: NameExpiring
        expr: inxt_name_remaining_seconds < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The name {{ $labels.name }} expires in {{ $value | humanizeDuration }}"
          description: Its site and zone stop then. Anybody can pay for `inxt name renew`.
      - alert: StoreFull
        expr: inxt_store_bytes / inxt_store_bytes_max > 0.95
        for: 1h
        labels: { severity: info }
        annotations:
          summary: "The block store of {{ $labels.instance }} is full"
          description: Rarely requested content is removed for new content. Raise store.bytesMax if there is room.
      - alert: CertificatesFailing
        expr: inxt_certificates_failing > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} gets no certificate for {{ $value }} hosts"
          description: "`inxt status` shows the reason for each host."
      - alert: MemoryGrows
        expr: process_resident_memory_bytes{job="inxt"} > 2e9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanize1024 }}B of memory"
          description: An edge with default settings needs less than 1 GB. Report this with the output of /metrics.
