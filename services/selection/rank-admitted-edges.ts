// For clients without an area: the nearest of the edges that the owner of a site admits, as this edge sees them.
//
// They are reused for a second, because each of thousands of edges must be looked at to find them, and anybody can ask
// for such a site as often as they like.

import { realRandom } from '../../base/io/secure-random.ts'
import { sample } from '../../base/random.ts'
import { type Bands, bandsOf } from '../../resolver/selection/distance-bands.ts'
import type { LiveEdge } from '../live-edges.ts'
import { type Distances, type EdgeRanking, rankFromHere } from './rank-edges.ts'

const reuseMs = 1000
/** Edges stored per site, with ties broken at random. An answer contains fewer. */
const nearMax = 16

interface Known {
  readonly ranking: EdgeRanking
  readonly untilAt: number
}

/** `edges` is the same array until one changes. */
type RankAdmitted = (edges: readonly LiveEdge[], hasIpv6: boolean) => EdgeRanking

export function createAdmittedRanker(rttMs: Distances['rttMs'], now: () => number): RankAdmitted {
  const all = new WeakMap<readonly LiveEdge[], Known>()
  const withIpv6: typeof all = new WeakMap()
  return (edges, hasIpv6) => {
    const sites = hasIpv6 ? withIpv6 : all
    const known = sites.get(edges)
    if (known !== undefined && now() < known.untilAt) return known.ranking
    const usable = hasIpv6 ? edges.filter(({ ipv6 }) => ipv6 !== '') : edges
    const distances = new Map(usable.map(({ peer }) => [peer, rttMs(peer)]))
    const bands = nearestBands(bandsOf(usable, ({ peer }) => distances.get(peer)))
    const ranking = rankFromHere(bands, peer => distances.get(peer))
    sites.set(edges, { ranking, untilAt: now() + reuseMs })
    return ranking
  }
}

function nearestBands(all: Bands<LiveEdge>): Bands<LiveEdge> {
  const bands: (readonly LiveEdge[])[] = []
  let left = nearMax
  for (const band of all) {
    bands.push(band.length > left ? sample(realRandom, band, left) : band)
    left -= band.length
    if (left <= 0) break
  }
  return bands
}
