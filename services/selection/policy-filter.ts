// Applies the policy of a site to the present countries and prices of edges.

import { memoizePair } from '../../base/memoize.ts'
import { admittedEdges, type EdgePolicy } from '../../resolver/selection/edge-policy.ts'
import type { LiveEdge } from '../live-edges.ts'

/** Returns the prices of edges in INXT wei by their key, as the same map until they change. */
export type EdgePrices = () => ReadonlyMap<string, Readonly<Partial<Record<string, bigint>>>>

export type PolicyFilter = (policy: EdgePolicy, edges: readonly LiveEdge[]) => readonly LiveEdge[]

const noPrices: ReturnType<EdgePrices> = new Map()

/** The filter is the same function until countries or prices change. */
export function policyFilter(
  countries: () => ReadonlyMap<string, string>,
  prices: EdgePrices = () => noPrices,
): () => PolicyFilter {
  const countryOf = ({ peer }: LiveEdge) => countries().get(peer)
  const pricesOf = ({ peerKey }: LiveEdge) => prices().get(peerKey)
  function createFilter(): PolicyFilter {
    return (policy, edges) => {
      const { trusted } = policy
      const able = trusted === undefined ? edges : edges.filter(({ peerKey }) => trusted.has(peerKey))
      return admittedEdges(policy, able, countryOf, pricesOf)
    }
  }
  return memoizePair(prices, countries, createFilter)
}
