// The nearest of the edges that the owner of a site admits, as a client sees them.
//
// They are reused for a second, because each of thousands of edges must be looked at to find them, and anybody can ask
// for such a site as often as they like.

import type { PeerId } from '../../overlay/peer-id.ts'
import { bandsOf } from '../../resolver/selection/distance-bands.ts'
import type { LiveEdge } from '../live-edges.ts'
import {
  type ClientKey,
  type EdgeRanking,
  fallbackCount,
  nearestBands,
  rankBands,
  regionCount,
  unplaced,
} from './rank-edges.ts'

const reuseMs = 1000

interface Known {
  readonly ranking: EdgeRanking
  readonly untilAt: number
}

/** `edges` is the same array until one changes. */
type RankAdmitted = (edges: readonly LiveEdge[], client: ClientKey, hasIpv6: boolean) => EdgeRanking

export function createAdmittedRanker(
  distanceMs: (client: ClientKey, peer: PeerId) => number | undefined,
  now: () => number,
): RankAdmitted {
  const all = new WeakMap<readonly LiveEdge[], WeakMap<ClientKey, Known>>()
  const withIpv6: typeof all = new WeakMap()
  return (edges, client, hasIpv6) => {
    const sites = hasIpv6 ? withIpv6 : all
    const clients = sites.get(edges) ?? new WeakMap<ClientKey, Known>()
    sites.set(edges, clients)
    const known = clients.get(client)
    if (known !== undefined && now() < known.untilAt) return known.ranking
    const usable = hasIpv6 ? edges.filter(({ ipv6 }) => ipv6 !== '') : edges
    const distances = new Map(usable.map(({ peer }) => [peer, distanceMs(client, peer)]))
    const bands = nearestBands(bandsOf(usable, ({ peer }) => distances.get(peer)))
    const ranking =
      client === unplaced
        ? rankBands(
            'here',
            bands,
            regionCount(bands, peer => distances.get(peer)),
          )
        : rankBands('location', bands, Math.max(fallbackCount, bands[0]?.length ?? 0))
    clients.set(client, { ranking, untilAt: now() + reuseMs })
    return ranking
  }
}
