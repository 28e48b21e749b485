// Applies the policy of a site to the present countries and prices of edges.

import { memoize } from '../../base/memoize.ts'
import { admittedEdges, type EdgePolicy } from '../../resolver/selection/edge-policy.ts'
import type { LiveEdge } from '../live-edges.ts'

/** Returns the prices of edges in INXT wei by their key, as the same map until they change. */
export type EdgePrices = () => ReadonlyMap<string, Readonly<Partial<Record<string, bigint>>>>

const noPrices: ReturnType<EdgePrices> = new Map()

/** The filter is the same function until countries or prices change. */
export function policyFilter(
  countries: () => ReadonlyMap<string, string>,
  prices: EdgePrices = () => noPrices,
) {
  const countryOf = ({ peer }: LiveEdge) => countries().get(peer)
  const pricesOf = ({ peerKey }: LiveEdge) => prices().get(peerKey)
  const create = () => (policy: EdgePolicy, edges: readonly LiveEdge[]) =>
    admittedEdges(policy, edges, countryOf, pricesOf)
  const filters = memoize(prices, () => memoize(countries, create))
  return () => filters()()
}
