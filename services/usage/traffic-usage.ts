// Stores what visitors of each site requested and received, for `inxt stats` and payments.
//
// No address of a visitor is kept. visitor-countries.ts counts roughly where visitors are, and traffic-details.ts what
// they requested. Distinct visitors are counted in a sketch (services/usage/api/visitor-sketch.ts).

import { parseAuthority } from '../../edge/semantics/host-and-port.ts'
import type { UsageStore } from './io/usage-store.ts'
import type { HashVisitor } from './io/visitor-key.ts'
import type { RequestDetails, TrafficReport } from './traffic-counter.ts'
import type { TrafficDetails } from './traffic-details.ts'
import type { CountryCount } from './visitor-countries.ts'

export interface TrafficSinks {
  readonly usage: Pick<UsageStore, 'add' | 'addVisitor' | 'onCollect'>
  readonly metrics?: { add(report: TrafficReport): void }
  readonly hashVisitor: HashVisitor
  readonly tenureOf: (site: string) => string
  /** Decides for a thread that had no record of the site. */
  readonly isServed: (site: string, host: string) => boolean
  readonly countries: CountryCount
  readonly details: Pick<TrafficDetails, 'add'>
  /** Called with the sums of all threads, without blocked requests: at a failure, and before usage is saved or read. */
  readonly onAnswers: (site: string, requests: number, failures: number, host: string) => void
  readonly onDetails: (site: string, details: RequestDetails, host: string) => void
}

/** Visitors choose the Host field, so the number of hosts between two calls of `onAnswers` is limited. */
const hostsMax = 10_000

export function storeTraffic(sinks: TrafficSinks): (report: TrafficReport) => void {
  const { usage } = sinks
  const answers = new Map<string, { site: string; requests: number; failures: number }>()
  const reportAnswers = (): void => {
    for (const [host, { site, requests, failures }] of answers)
      sinks.onAnswers(site, requests, failures, host)
    answers.clear()
  }
  usage.onCollect(reportAnswers)
  const addAnswers = ({ host, site, sums }: TrafficReport): void => {
    if (answers.size >= hostsMax || (answers.get(host)?.site ?? site) !== site) reportAnswers()
    const { requests = 0, failures = 0 } = answers.get(host) ?? {}
    answers.set(host, {
      site,
      requests: requests + sums.requests - sums.blocked,
      failures: failures + sums.failures,
    })
    if (sums.failures > 0) reportAnswers()
  }
  return report => {
    const { host, site, tenure, sums, details } = report
    if (tenure === undefined && !sinks.isServed(site, parseAuthority(host).host)) return
    sinks.metrics?.add(report)
    const formerTenure = tenure === sinks.tenureOf(site) ? undefined : tenure
    const { requests, bytes, hits, uncachedAssets, functions, blocked, errors, serverErrors } = sums
    const amounts = {
      // Bills use `requests` and `bytes`, so posing as a check saves nothing.
      requests: requests + sums.checks,
      bytes: bytes + sums.checkBytes,
      checks: sums.checks,
      'check-bytes': sums.checkBytes,
      'cache-hits': hits,
      'uncached-assets': uncachedAssets,
      functions,
      blocked,
      errors,
      'server-errors': serverErrors,
      'page-views': details?.pages.views ?? 0,
      'bot-views': details?.pages.botViews ?? 0,
    }
    for (const [unit, amount] of Object.entries(amounts))
      if (amount > 0) usage.add({ service: 'traffic', site, unit, amount }, formerTenure)
    if (requests > blocked) addAnswers(report)
    // The buyer of a name must not see the last paths of the seller. Nothing is billed by these.
    if (details === undefined || formerTenure !== undefined) return
    sinks.onDetails(site, details, host)
    sinks.details.add(site, details, parseAuthority(host).host)
    for (const [client, count] of details.clients)
      sinks.countries.add(site, client, count, details.waits.get(client))
    for (const [client, agents] of details.pages.visitors)
      for (const agent of agents) usage.addVisitor(site, sinks.hashVisitor(`${site} ${client} ${agent}`))
  }
}
