// What an operator should do before an edge loses earnings, its place in DNS, or its stake.

import type { WhyResponse } from '../base/api/edge.ts'
import type { EdgeOverview } from '../client/dashboard/edge-summaries.ts'
import type { EarningsDetails } from '../client/dashboard/payment-sums.ts'

export type Reputation = WhyResponse['candidates'][number]['reputation']

export interface AlertSources {
  readonly edge: EdgeOverview | undefined
  readonly others: readonly EdgeOverview[]
  /** Only the operator of the edge can read these. */
  readonly earnings: EarningsDetails | undefined
  readonly reputation: Reputation | undefined
  readonly now: number
}

const dayMs = 86_400_000
/** An edge collects by itself after 28 days. */
const collectDays = 30
const fullShare = 0.9
/** The score of an edge that nobody knows. Edges with a lower score get fewer requests. */
const neutralScore = 0.6

/** Most urgent first; empty if all is well. */
export function alertsOf({ edge, others, earnings, reputation, now }: AlertSources): string[] {
  const alerts: string[] = []
  const report = edge?.report
  const wrong = reputation?.evidence.find(({ kind }) => kind === 'reported-wrong-data')?.count ?? 0
  if (report?.isExcluded || reputation?.excluded)
    alerts.push('Other edges received wrong data, so DNS does not name this edge. Check its disk and memory.')
  else if (wrong > 0)
    alerts.push(
      `${wrong} other edges report wrong data. Check disk and memory now: signed wrong data costs the stake.`,
    )
  if (edge !== undefined && report === undefined && !edge.isUnread)
    alerts.push('The edge does not answer. It earns nothing now, and its availability bonus shrinks.')
  if (report !== undefined && report.closedPorts.length > 0)
    alerts.push(
      `Other edges cannot reach ${report.closedPorts.join(', ')}: open the ports, or DNS leaves it out.`,
    )
  if (report !== undefined && !report.chain.healthy)
    alerts.push('The edge cannot follow the chain. New sites and payments wait until an endpoint answers.')
  if (earnings?.dueSince && now - earnings.dueSince > collectDays * dayMs)
    alerts.push(
      'The edge has not collected for a month. Check the ETH of its wallet: earnings expire after 90 days.',
    )
  if (report !== undefined && report.content.bytes > fullShare * report.content.bytesMax)
    alerts.push('The store is nearly full. Raise store.bytesMax, or the edge cannot store more sites.')
  if (reputation !== undefined && !reputation.excluded && reputation.score < neutralScore)
    alerts.push('Other edges miss answers of this edge and ask it less. Check its load and its connection.')
  const newest = others
    .flatMap(other => other.report?.version ?? [])
    .sort(byVersion)
    .at(-1)
  if (report !== undefined && newest !== undefined && byVersion(report.version, newest) < 0)
    alerts.push(`Other edges run version ${newest}, this one ${report.version}.`)
  return alerts
}

function byVersion(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true })
}
