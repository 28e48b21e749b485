// The serving edges that the owner of a site admits (resolver/selection/edge-policy.ts), without those that have
// withdrawn from the site (overlay/health/withdrawals.ts).

import { LRUCache } from 'lru-cache'
import { memoize } from '../../base/memoize.ts'
import { admittedEdges, type EdgePolicy } from '../../resolver/selection/edge-policy.ts'
import { type ContentPart, contentFor } from '../content/content.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import { createSitePolicies } from './edge-policies.ts'

/** The edges of this many sites are remembered. Each list takes 32 KiB with 4,096 edges. */
const sitesMax = 200

const noPrices: ReturnType<EdgePrices> = new Map()

/** Returns the edges of a site by its label, or undefined if all edges serve it. */
export type AdmittedTo = (label: string) => readonly LiveEdge[] | undefined

/** Returns the prices of edges in INXT wei by their key, as the same map until they change. */
export type EdgePrices = () => ReadonlyMap<string, Readonly<Partial<Record<string, bigint>>>>

export function openAdmission(
  context: EdgeContext,
  network: Network,
  content: ContentPart,
  countries: () => ReadonlyMap<string, string>,
  prices: EdgePrices,
): AdmittedTo {
  const policyOf = createSitePolicies(context, contentFor(context, content))
  const admittedBy = createAdmission(network.liveEdges, countries, prices)
  return label => {
    const name = network.name(label)
    const root = name && network.rootOf(name)
    const policy = name === undefined || root === undefined ? undefined : policyOf(name.label, root)
    const admitted = policy && admittedBy(policy)
    if (!network.withdrawals.concerns(label)) return admitted
    const isCutOff = 2 * network.members().length <= network.follower.registry.edges().length
    return network.withdrawals.serving(label, admitted ?? network.liveEdges(), isCutOff)
  }
}

/** The admitted edges are the same array until the edges, their countries or their prices change. */
export function createAdmission(
  liveEdges: () => readonly LiveEdge[],
  countries: () => ReadonlyMap<string, string>,
  prices: EdgePrices = () => noPrices,
): (policy: EdgePolicy) => readonly LiveEdge[] {
  const empty = () => new LRUCache<EdgePolicy, readonly LiveEdge[]>({ max: sitesMax })
  const bySite = memoize(prices, () => memoize(countries, () => memoize(liveEdges, empty)))
  const countryOf = ({ peer }: LiveEdge): string | undefined => countries().get(peer)
  const pricesOf = ({ peerKey }: LiveEdge): Partial<Record<string, bigint>> | undefined =>
    prices().get(peerKey)
  return policy => {
    const known = bySite()()()
    const admitted = known.get(policy) ?? admittedEdges(policy, liveEdges(), countryOf, pricesOf)
    known.set(policy, admitted)
    return admitted
  }
}
