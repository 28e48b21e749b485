// The edges among which the answers for an area alternate. A ranking is made once for each survey and list of edges.

import { memoize } from '../../base/memoize.ts'
import { type Coordinate, distanceMs, isPlaced } from '../../overlay/coordinates/coordinate.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { type Area, placeOfArea } from '../../resolver/selection/areas.ts'
import { fractionOf, inProportion } from '../../resolver/selection/distance-bands.ts'
import { type Expectation, expectRoundTrips } from '../../resolver/selection/expected-round-trips.ts'
import { nearEdges } from '../../resolver/selection/near-edges.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { ByFamily, Distances, EdgeRanking } from './rank-edges.ts'
import { reportedMs, type Survey } from './survey.ts'

type Edges = readonly LiveEdge[]

/** Anybody can ask about every area for each site with edges of its own. A ranking takes about 1 kB. */
const rankingsMax = 8192

/** Returns the predicted round trip between two edges, or undefined unless both have a position. */
export function predictedMs(a: Coordinate | undefined, b: Coordinate | undefined): number | undefined {
  return a && b && isPlaced(a.base) && isPlaced(b.base) ? distanceMs(a.base.point, b.base.point) : undefined
}

export class AreaRanker {
  readonly #sources: Distances
  readonly #survey: () => Survey
  readonly #spareMs: number
  readonly #expectations: () => Map<Area, ReadonlyMap<PeerId, Expectation>>
  readonly #rankings: () => { lists: WeakMap<Edges, Map<Area, ByFamily>>; count: number }

  constructor(sources: Distances, survey: () => Survey, spareMs: number) {
    this.#sources = sources
    this.#survey = survey
    this.#spareMs = spareMs
    this.#expectations = memoize(survey, () => new Map())
    this.#rankings = memoize(survey, () => ({ lists: new WeakMap(), count: 0 }))
  }

  /** `edges` is the same array until one changes. Returns undefined if nothing is known about any of them. */
  rank(edges: Edges, area: Area, hasIpv6: boolean): EdgeRanking | undefined {
    const known = this.#rankings()
    if (known.count >= rankingsMax) Object.assign(known, { lists: new WeakMap(), count: 0 })
    const { lists } = known
    let areas = lists.get(edges)
    if (areas === undefined) lists.set(edges, (areas = new Map()))
    let rankings = areas.get(area)
    if (rankings === undefined) {
      known.count++
      const withIpv6 = edges.filter(({ ipv6 }) => ipv6 !== '')
      areas.set(area, (rankings = [this.#rank(edges, area), this.#rank(withIpv6, area)]))
    }
    return rankings[hasIpv6 ? 1 : 0]
  }

  expectations(area: Area): ReadonlyMap<PeerId, Expectation> {
    const areas = this.#expectations()
    const place = areas.has(area) ? undefined : placeOfArea(area)
    if (place !== undefined) areas.set(area, expectRoundTrips(area, place, this.#survey(), this.betweenMs))
    return areas.get(area) ?? new Map()
  }

  readonly betweenMs = (a: PeerId, b: PeerId): number | undefined => {
    const { coordinateOf } = this.#sources
    return a === b ? 0 : (reportedMs(this.#survey(), a, b) ?? predictedMs(coordinateOf(a), coordinateOf(b)))
  }

  #rank(edges: Edges, area: Area): EdgeRanking | undefined {
    const byPeer = new Map(edges.map(edge => [edge.peer, edge]))
    const near = nearEdges([...byPeer.keys()], this.expectations(area), this.betweenMs, this.#spareMs)
    if (near === undefined) return undefined
    const edgesOf = (peers: readonly PeerId[]): Edges => peers.map(peer => byPeer.get(peer)!)
    const spares = edgesOf(near.spare === undefined ? [] : [near.spare])
    return rankingOf(edgesOf(near.nearest), spares, edgesOf(near.tried), near.triedShare)
  }
}

/** A function of its own, so that a ranking retains no other edges. */
function rankingOf(preferred: Edges, spares: Edges, tried: Edges, triedShare: number): EdgeRanking {
  const bands = spares.length === 0 ? [preferred] : [preferred, spares]
  return {
    source: 'location',
    preferred,
    tried,
    pick(turn, countMax) {
      // Turn 0 is never a try, so it explains the usual answer.
      const part = (1 - fractionOf(turn)) / triedShare
      return part < 1 ? [tried[Math.floor(part * tried.length)]!] : inProportion(bands, turn, countMax)
    },
  }
}
