// Requests per second, from two reports of the edges.

import type { NetworkOverview } from '../../overviews/edge-summaries.ts'

/** Rates by edge address. An edge is absent until it has reported twice since its start. */
export type Rates = Readonly<Record<string, { readonly requests: number; readonly queries: number }>>

export interface Sample {
  /** Monotonic time in ms. */
  readonly at: number
  readonly overview: NetworkOverview
}

export function ratesBetween(before: Sample, now: Sample): Rates {
  const seconds = (now.at - before.at) / 1000
  const earlier = new Map(before.overview.edges.map(({ address, report }) => [address, report]))
  return Object.fromEntries(
    now.overview.edges.flatMap(({ address, report }) => {
      const old = earlier.get(address)
      if (!report || !old || old.startedAt !== report.startedAt || seconds <= 0) return []
      const rate = (name: 'requests' | 'queries'): number => Math.max(0, report[name] - old[name]) / seconds
      return [[address, { requests: rate('requests'), queries: rate('queries') }]]
    }),
  )
}
