// The metrics of an edge for Prometheus. Their names are stable: dashboards and alert rules depend on them.
//
// Each value is read from the status when Prometheus requests it, so metrics cost nothing between two requests.

import { Counter, collectDefaultMetrics, Gauge, Registry } from '@prometheus-io/client'
import { type EdgeStatus, isFailing, problemKinds } from '../../base/api/edge.ts'
import type { Lifecycle } from './edge-phase.ts'
import { createTargetMetrics } from './target-metrics.ts'

type Sample = readonly [labels: Record<string, string>, value: number]
type GaugeRow = readonly [
  name: string,
  help: string,
  value: (status: EdgeStatus) => number | null | Sample[],
  labelNames?: string[],
]

/** The kinds of `inxt_problem`. All others are kinds of `inxt_warning`. */
const sickKinds: readonly string[] = ['clock', 'disk', 'twin', 'changes', 'split', 'stale']

function byKind(kinds: readonly string[]): (status: EdgeStatus) => Sample[] {
  return ({ problems = [] }) => kinds.map(kind => [{ kind }, Number(problems.some(one => one.kind === kind))])
}

/** A null value leaves the sample out. */
const gauges: readonly GaugeRow[] = [
  [
    'inxt_build_info',
    'Always 1; version and commit are labels',
    ({ version, commit }) => [[{ version, ...(commit && { commit }) }, 1]],
    ['version', 'commit'],
  ],
  [
    'inxt_problem',
    '1 while the edge is unhealthy because of a problem of this kind',
    byKind(sickKinds),
    ['kind'],
  ],
  [
    'inxt_warning',
    '1 while the edge has or sees a problem of this kind, which will need attention',
    byKind(problemKinds.filter(kind => !sickKinds.includes(kind))),
    ['kind'],
  ],
  [
    'inxt_failing',
    '1 while a problem makes visits or changes fail',
    ({ problems = [] }) => Number(problems.some(isFailing)),
  ],
  [
    'inxt_problem_subject',
    '1 for up to 50 sites, hosts, domains or edges that have a problem of this kind',
    ({ problems = [] }) =>
      problems.flatMap(({ kind, subjects = [] }) =>
        subjects.map((subject): Sample => [{ kind, subject }, 1]),
      ),
    ['kind', 'subject'],
  ],
  [
    'inxt_certificate_expiry_timestamp_seconds',
    'Expiry of the 50 certificates in use that expire first',
    ({ ends }) => ends?.certificates.map(({ name, endsAt }) => [{ host: name }, endsAt / 1000]) ?? null,
    ['host'],
  ],
  [
    'inxt_signature_expiry_timestamp_seconds',
    'Expiry of the first DNSSEC signature that edges cannot renew, for the 50 zones that expire first',
    ({ ends }) => ends?.signatures.map(({ name, endsAt }) => [{ zone: name }, endsAt / 1000]) ?? null,
    ['zone'],
  ],
  ['inxt_disk_bytes', 'Size of the disk of the data folder', ({ disk }) => disk?.bytes ?? null],
  ['inxt_disk_free_bytes', 'Free space on that disk', ({ disk }) => disk?.freeBytes ?? null],
  [
    'inxt_name_remaining_seconds',
    'Time until a name expires, for the 50 soonest within 30 days',
    ({ expiringNames }) =>
      expiringNames?.soonest.map(one => [
        { name: one.label },
        Math.round((one.expiresAt - Date.now()) / 1000),
      ]) ?? null,
    ['name'],
  ],
  ['inxt_chain_block', 'Latest known block', ({ chain }) => chain.height ?? null],
  ['inxt_chain_healthy', '1 if the chain is followed without delay', ({ chain }) => Number(chain.healthy)],
  ['inxt_chain_delay_seconds', 'Age of the latest known block', ({ chain }) => seconds(chain.behindMs)],
  ['inxt_names', 'Registered names', ({ names }) => names],
  [
    'inxt_names_expiring',
    'Names in use that expire within 30 days',
    ({ expiringNames }) => expiringNames?.count ?? null,
  ],
  ['inxt_live_edges', 'Edges that DNS may list', ({ serving }) => serving.length],
  [
    'inxt_unreachable_ports',
    'Ports that other edges cannot reach',
    ({ closedPorts }) => closedPorts?.length ?? null,
  ],
  // The earlier name of the gauge above.
  [
    'inxt_closed_ports',
    'Ports that other edges cannot reach',
    ({ closedPorts }) => closedPorts?.length ?? null,
  ],
  [
    'inxt_excluded',
    '1 if other edges received wrong data from this edge',
    ({ isExcluded }) => (isExcluded === undefined ? null : Number(isExcluded)),
  ],
  ['inxt_store_bytes', 'Bytes in the block store', ({ content }) => content.bytes],
  ['inxt_store_bytes_max', 'Limit of the block store', ({ content }) => content.bytesMax],
  ['inxt_store_blocks', 'Blocks in the store', ({ content }) => content.blocks],
  ['inxt_sites_stored', 'Sites that are stored completely', ({ content }) => content.holds.length],
  ['inxt_sites_denied', 'Sites that the deny list refuses', ({ content }) => content.deniedSites ?? null],
  ['inxt_domains', 'Custom domains that are served', ({ domains }) => domains.served],
  ['inxt_domains_failing', 'Custom domains with a problem', ({ domains }) => domains.problems.length],
  ['inxt_zones', 'Zones of owners that are served', ({ zones }) => zones.served],
  ['inxt_zones_failing', 'Zones of owners with a problem', ({ zones }) => zones.problems.length],
  ['inxt_certificates', 'Stored certificates', ({ certificates }) => certificates.held],
  [
    'inxt_certificates_failing',
    'Hosts whose last certificate order failed',
    ({ certificates }) => certificates.problems.length,
  ],
]

function seconds(ms: number | null): number | null {
  return ms === null ? null : ms / 1000
}

export interface Metrics {
  readonly contentType: string
  /** Reads the status once. */
  read(): Promise<string>
}

export function createMetrics(lifecycle: Lifecycle): Metrics {
  const registry = new Registry()
  const registers = [registry]
  // By default, the library would wake an idle edge ten times a second to sample the event loop.
  collectDefaultMetrics({ register: registry, eventLoopUtilizationTimeout: 5000 })
  const ready = new Gauge({
    name: 'inxt_ready',
    help: '1 while the edge serves; 0 while it starts or stops, or if a thread for HTTP or DNS does not answer',
    registers,
  })
  const rows = gauges.map(([name, help, value, labelNames = []]) => ({
    gauge: new Gauge({ name, help, labelNames, registers }),
    value,
  }))
  const setTargets = createTargetMetrics(registry)
  const events = new Counter({
    name: 'inxt_events_total',
    help: 'Counted events, such as dns.udp.error; the names are those of `counts` in the status',
    labelNames: ['event'],
    registers,
  })
  return {
    contentType: registry.contentType,
    async read() {
      const threadsAnswer = (await lifecycle.collect?.()) ?? true
      const status = lifecycle.status?.()
      ready.set(Number(lifecycle.phase === 'serving' && threadsAnswer))
      for (const { gauge, value } of rows) {
        // A gauge without labels is 0 after a reset, and has no sample only after its removal.
        gauge.reset()
        gauge.remove({})
        const found = (status && value(status)) ?? []
        if (typeof found === 'number') gauge.set(found)
        else for (const [labels, number] of found) gauge.set(labels, number)
      }
      setTargets(lifecycle.targets?.())
      events.reset()
      for (const [event, count] of Object.entries(status?.counts ?? {})) events.inc({ event }, count)
      return (await registry.metrics()) + (lifecycle.traffic?.text() ?? '')
    },
  }
}
