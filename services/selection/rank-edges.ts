// The edges among which a client's answers alternate, by the operator's map, by the plan for overloaded edges, or by
// the distance from this edge. rank-areas.ts has the rankings of areas.

import { memoize } from '../../base/memoize.ts'
import type { Coordinate } from '../../overlay/coordinates/coordinate.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { Area } from '../../resolver/selection/areas.ts'
import type { MappedEdge } from '../../resolver/selection/client-map.ts'
import { type Bands, bandsOf, inProportion } from '../../resolver/selection/distance-bands.ts'
import { type LoadPlan, type Share, twoInProportion } from '../../resolver/selection/load-plan.ts'
import { SteadyDistances } from '../../resolver/selection/steady-distances.ts'
import type { LiveEdge } from '../live-edges.ts'

export interface Distances {
  /** Returns the edges that serve now, as the same array until they change. */
  readonly serving: () => readonly LiveEdge[]
  /** Returns the measured or predicted round trip from this edge, or undefined if it is unknown. */
  readonly rttMs: (peer: PeerId) => number | undefined
  /** Returns the latest coordinate of an edge, this one included, or undefined if none is recent. */
  readonly coordinateOf: (peer: PeerId) => Coordinate | undefined
}

export interface EdgeRanking {
  readonly source: 'map' | 'plan' | 'location' | 'here'
  /** Edges that the client gets round-robin. The others are a fallback. */
  readonly preferred: readonly LiveEdge[]
  /** Edges that are in a few answers, so that visitors measure them. */
  readonly tried?: readonly LiveEdge[]
  /** Returns the edges for the answer with the number `turn`, best first. */
  pick(turn: number, countMax: number): LiveEdge[]
}

/** A client without an area gets at least this many edges, because none is known to be near it. */
export const fallbackCount = 2
/** Such a client is only roughly where this edge is, so all edges of the region count as near. */
const regionMs = 40

export class EdgeRanker {
  readonly #sources: Distances
  readonly #plan: LoadPlan<PeerId, Area>
  readonly #now: () => number
  readonly #steady = new SteadyDistances<PeerId>()
  readonly #rankings: () => Rankings

  constructor(sources: Distances, plan: LoadPlan<PeerId, Area>, now: () => number) {
    this.#sources = sources
    this.#plan = plan
    this.#now = now
    this.#rankings = memoize(sources.serving, serving => new Rankings(serving, sources))
  }

  /** Returns undefined unless the line has a serving edge. */
  mapped(line: readonly MappedEdge[] | undefined, hasIpv6: boolean): EdgeRanking | undefined {
    return line && this.#rankings().ofLine(line, hasIpv6)
  }

  planned(area: Area, hasIpv6: boolean): EdgeRanking | undefined {
    const shares = this.#plan.sharesOf(area)
    return shares && this.#rankings().ofShares(shares, hasIpv6)
  }

  here(hasIpv6: boolean): EdgeRanking {
    return this.#rankings().ofHere(this.bandsFromHere(), hasIpv6)
  }

  /** Returns the bands as seen from this edge. Their distances are at most a second old. */
  bandsFromHere(): Bands<LiveEdge> {
    const rankings = this.#rankings()
    const now = this.#now()
    if (now >= rankings.here.untilAt) rankings.here = { bands: this.#measure(), untilAt: now + 1000 }
    return rankings.here.bands
  }

  #measure(): Bands<LiveEdge> {
    const { serving, rttMs } = this.#sources
    const distances = this.#steady.update(serving().map(({ peer }) => [peer, rttMs(peer)]))
    return bandsOf(serving(), ({ peer }) => distances.get(peer))
  }
}

/** The ranking for all clients is followed by the one for those that need IPv6. */
type ByFamily = readonly [EdgeRanking | undefined, EdgeRanking | undefined]

/**
 * The rankings among one list of serving edges. Each is made once for a line of the map or a plan, and ends with it
 * or with the list.
 */
class Rankings {
  here: { readonly bands: Bands<LiveEdge>; readonly untilAt: number } = { bands: [], untilAt: -Infinity }
  readonly #sources: Distances
  /** Edges by peer id and by each of their addresses. */
  readonly #edges: ReadonlyMap<string, LiveEdge>
  readonly #known = new WeakMap<object, ByFamily>()

  constructor(serving: readonly LiveEdge[], sources: Distances) {
    this.#sources = sources
    this.#edges = new Map(
      serving.flatMap(edge => [edge.ipv6, edge.address, edge.peer].map(key => [key, edge])),
    )
  }

  ofLine(line: readonly MappedEdge[], hasIpv6: boolean): EdgeRanking | undefined {
    return (this.#known.get(line) ?? this.#rankLine(line))[hasIpv6 ? 1 : 0]
  }

  ofShares(shares: readonly Share<PeerId>[], hasIpv6: boolean): EdgeRanking | undefined {
    return (this.#known.get(shares) ?? this.#rankShares(shares))[hasIpv6 ? 1 : 0]
  }

  ofHere(bands: Bands<LiveEdge>, hasIpv6: boolean): EdgeRanking {
    return (this.#known.get(bands) ?? this.#rankHere(bands))[hasIpv6 ? 1 : 0]!
  }

  #rankLine(line: readonly MappedEdge[]): ByFamily {
    const weights = line.map(({ address, weight }) => ({ edge: address, share: weight }))
    return this.#keep(line, hasIpv6 => {
      const found = this.#serving(weights, hasIpv6)
      if (found.length === 0) return undefined
      const pick: EdgeRanking['pick'] = (turn, countMax) =>
        inProportion([found], turn, countMax, ({ share }) => share).map(({ edge }) => edge)
      return { source: 'map', preferred: found.map(({ edge }) => edge), pick }
    })
  }

  /** A plan with an edge that no longer serves has no effect. */
  #rankShares(shares: readonly Share<PeerId>[]): ByFamily {
    return this.#keep(shares, hasIpv6 => {
      const found = this.#serving(shares, hasIpv6)
      if (found.length === 0 || found.length < shares.length) return undefined
      const pick: EdgeRanking['pick'] = (turn, countMax) => twoInProportion(found, turn).slice(0, countMax)
      return { source: 'plan', preferred: found.map(({ edge }) => edge), pick }
    })
  }

  #rankHere(bands: Bands<LiveEdge>): ByFamily {
    return this.#keep(bands, hasIpv6 => rankFromHere(hasIpv6 ? withIpv6(bands) : bands, this.#sources.rttMs))
  }

  #keep(key: object, rank: (hasIpv6: boolean) => EdgeRanking | undefined): ByFamily {
    const rankings = [rank(false), rank(true)] as const
    this.#known.set(key, rankings)
    return rankings
  }

  #serving(shares: readonly Share<string>[], hasIpv6: boolean): Share<LiveEdge>[] {
    return shares.flatMap(({ edge: key, share }) => {
      const edge = this.#edges.get(key)
      return edge === undefined || (hasIpv6 && edge.ipv6 === '') ? [] : [{ edge, share }]
    })
  }
}

/** All edges count as near until one is known to be in another region. */
export function rankFromHere(bands: Bands<LiveEdge>, rttMs: Distances['rttMs']): EdgeRanking {
  const distances = bands.flat().map(({ peer }) => rttMs(peer))
  const limitMs = (distances[0] ?? 0) + regionMs
  const nearCount = distances.findIndex(distance => distance !== undefined && distance > limitMs)
  const most = nearCount < 0 ? distances.length : Math.max(fallbackCount, nearCount)
  const pick: EdgeRanking['pick'] = (turn, countMax) => inProportion(bands, turn, Math.min(countMax, most))
  return { source: 'here', preferred: bands[0] ?? [], pick }
}

function withIpv6(bands: Bands<LiveEdge>): Bands<LiveEdge> {
  return bands.map(band => band.filter(({ ipv6 }) => ipv6 !== '')).filter(band => band.length > 0)
}
