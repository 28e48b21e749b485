// The traffic of sites in Prometheus's text format. The library's histogram cannot take counts that are summed already.

import { boundedCache } from '../../base/cache-bound.ts'
import { noSums, type TrafficReport, waitBoundsMs } from './traffic-counter.ts'

type Sums = TrafficReport['sums']
type Series = readonly [labels: readonly string[], sums: Sums]

/** A site has 18 series. */
const listedMax = 100
/** Prometheus takes the return of an evicted site for a reset of its counters. */
const countedMax = 10_000

const counters = [
  ['requests', 'requests_total', 'Requests'],
  ['bytes', 'response_bytes_total', 'Bytes of response bodies and WebSockets'],
  ['hits', 'cache_hits_total', 'Responses that needed no origin or function'],
  ['blocked', 'blocked_total', 'Requests that a rule or a limit refused'],
  ['serverErrors', 'server_errors_total', 'Responses with status 500 or above'],
] as const

export class TrafficMetrics {
  readonly #total = noSums()
  readonly #sites = boundedCache<string, Sums>(countedMax, { memoMethod: noSums })

  add({ site, sums }: Pick<TrafficReport, 'site' | 'sums'>): void {
    for (const kept of [this.#total, this.#sites.memo(site)]) {
      for (const [field] of counters) kept[field] += sums[field]
      for (const [i, count] of sums.slowerThan.entries()) kept.slowerThan[i]! += count
      kept.waitedMs += sums.waitedMs
    }
  }

  text(): string {
    const busiest = [...this.#sites].sort(([, a], [, b]) => b.requests - a.requests).slice(0, listedMax)
    const sites = busiest.map(([site, sums]): Series => [[`site=${JSON.stringify(site)}`], sums])
    return [
      ...linesOf('inxt_http', 'all sites', [[[], this.#total]]),
      ...linesOf('inxt_site', `the ${listedMax} sites with the most requests`, sites),
    ].join('')
  }
}

function* linesOf(prefix: string, scope: string, series: readonly Series[]): Iterable<string> {
  const head = (name: string, type: string, help: string): string =>
    `# HELP ${prefix}_${name} ${help}, for ${scope}\n# TYPE ${prefix}_${name} ${type}\n`
  const sample = (name: string, labels: readonly string[], value: number): string =>
    `${prefix}_${name}${labels.length > 0 ? `{${labels.join()}}` : ''} ${value}\n`
  for (const [field, name, help] of counters) {
    yield head(name, 'counter', help)
    for (const [labels, sums] of series) yield sample(name, labels, sums[field])
  }
  yield head('latency_seconds', 'histogram', 'Time until the response began')
  for (const [labels, { requests, slowerThan, waitedMs }] of series) {
    for (const [i, bound] of [...waitBoundsMs.map(ms => ms / 1000), '+Inf'].entries())
      yield sample('latency_seconds_bucket', [...labels, `le="${bound}"`], requests - (slowerThan[i] ?? 0))
    yield sample('latency_seconds_sum', labels, waitedMs / 1000)
    yield sample('latency_seconds_count', labels, requests)
  }
}
