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
/** Anybody can ask for any site as often as they like, and a ranking looks at each of thousands of edges. */
const reuseMs = 1000

type Edges = readonly LiveEdge[]
/** The ranking for all clients is followed by the one for those that need IPv6. */
export type ByFamily = readonly [EdgeRanking | undefined, EdgeRanking | undefined]

interface FromHere {
  readonly distances: ReadonlyMap<PeerId, number>
  readonly rankings: WeakMap<Edges, ByFamily>
  readonly untilAt: number
}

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
    this.#rankings = memoize(sources.serving, serving => new Rankings(serving))
  }

  /** Returns undefined unless the line has a serving edge. */
  mapped(line: readonly MappedEdge[] | undefined, hasIpv6: boolean): EdgeRanking | undefined {
    return line && this.#rankings().ofLine(line, hasIpv6)
  }

  planned(area: Area, hasIpv6: boolean): EdgeRanking | undefined {
    const shares = this.#plan.sharesOf(area)
    return shares && this.#rankings().ofShares(shares, hasIpv6)
  }

  /** `edges` is the same array until one changes. */
  here(edges: Edges, hasIpv6: boolean): EdgeRanking {
    const { rankings, distances } = this.#fromHere()
    const known = rankings.get(edges) ?? rankings.set(edges, this.#rank(edges, distances)).get(edges)!
    return known[hasIpv6 ? 1 : 0]!
  }

  /** Returns the serving edges, nearest first. */
  nearHere(): LiveEdge[] {
    const { distances } = this.#fromHere()
    return bandsOf(this.#sources.serving(), ({ peer }) => distances.get(peer)).flat()
  }

  #rank(edges: Edges, distances: FromHere['distances']): ByFamily {
    const rttMs = (peer: PeerId) => distances.get(peer) ?? this.#sources.rttMs(peer)
    const bands = bandsOf(edges, ({ peer }) => rttMs(peer))
    return [rankFromHere(bands, rttMs), rankFromHere(withIpv6(bands), rttMs)]
  }

  #fromHere(): FromHere {
    const { serving, rttMs } = this.#sources
    const known = this.#rankings()
    const now = this.#now()
    if (known.here !== undefined && now < known.here.untilAt) return known.here
    const distances = this.#steady.update(serving().map(({ peer }) => [peer, rttMs(peer)]))
    return (known.here = { distances, rankings: new WeakMap(), untilAt: now + reuseMs })
  }
}

/**
 * The rankings among one list of serving edges. Each is made once for a line of the map or a plan, and ends with it
 * or with the list.
 */
class Rankings {
  here: FromHere | undefined
  /** Edges by peer id and by each of their addresses. */
  readonly #edges: ReadonlyMap<string, LiveEdge>
  readonly #known = new WeakMap<object, ByFamily>()

  constructor(serving: readonly LiveEdge[]) {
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
