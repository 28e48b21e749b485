// The edges among which a client's answers alternate, in order: the operator's map, the plan for overloaded edges, the
// client's location, the distance from this edge.

import { realRandom } from '../../base/io/secure-random.ts'
import { memoize } from '../../base/memoize.ts'
import { sample } from '../../base/random.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { MappedEdge } from '../../resolver/selection/client-map.ts'
import { type Bands, bandsOf, inProportion } from '../../resolver/selection/distance-bands.ts'
import { edgesToTry } from '../../resolver/selection/edges-to-try.ts'
import { type LoadPlan, type Share, twoInProportion } from '../../resolver/selection/load-plan.ts'
import { SteadyDistances } from '../../resolver/selection/steady-distances.ts'
import type { LiveEdge } from '../live-edges.ts'
import { betweenMs, type ClientLocation, type Distances, expectedMs } from './client-locations.ts'

/** Clients without a known location all get the edges near this one. */
export const unplaced = Symbol('clients without a location')
export type ClientKey = ClientLocation | typeof unplaced

export interface EdgeRanking {
  readonly source: 'map' | 'plan' | 'location' | 'here'
  /** Edges that the client gets round-robin. The others are a fallback. */
  readonly preferred: readonly LiveEdge[]
  /** Returns the edges for the answer with the number `turn`, best first. */
  pick(turn: number, countMax: number): LiveEdge[]
}

/**
 * For a client with a known location only the nearest band is returned, because resolvers shuffle answers; but at
 * least this many edges, so that there is a second one if the first does not respond.
 */
export const fallbackCount = 2
/** A client without a location is only roughly where this edge is, so all edges of the region count as near. */
const regionMs = 40
/** Edges stored per client, with ties broken at random. An answer contains fewer. */
const nearMax = 16
/** Number of edges compared to find one worth measuring. */
const consideredMax = 64

export class EdgeRanker {
  readonly #sources: Distances
  readonly #plan: LoadPlan<PeerId, ClientKey>
  readonly #now: () => number
  readonly #steady = new SteadyDistances<PeerId>()
  readonly #rankings: () => Rankings

  constructor(sources: Distances, plan: LoadPlan<PeerId, ClientKey>, now: () => number) {
    this.#sources = sources
    this.#plan = plan
    this.#now = now
    this.#rankings = memoize(sources.serving, serving => new Rankings(serving, sources))
  }

  choose(line: readonly MappedEdge[] | undefined, client: ClientKey, hasIpv6: boolean): EdgeRanking {
    const rankings = this.#rankings()
    const mapped = line && rankings.ofLine(line, hasIpv6)
    if (mapped !== undefined) return mapped
    const shares = this.#plan.sharesOf(client)
    const planned = shares && rankings.ofShares(shares, hasIpv6)
    if (planned !== undefined) return planned
    const near = client === unplaced ? undefined : rankings.ofLocation(client, hasIpv6)
    return near ?? rankings.ofHere(this.here(), hasIpv6)
  }

  /** Returns whether a line of the map has a serving edge. */
  isServed(line: readonly MappedEdge[] | undefined): boolean {
    return line !== undefined && this.#rankings().ofLine(line, false) !== undefined
  }

  /** Returns the bands as seen from this edge. Their distances are at most a second old. */
  here(): Bands<LiveEdge> {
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
 * The rankings among one list of serving edges. Each is made once for a line of the map, a plan or a location, and ends
 * with it or with the list.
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

  ofLocation(location: ClientLocation, hasIpv6: boolean): EdgeRanking | undefined {
    return (this.#known.get(location) ?? this.#rankLocation(location))[hasIpv6 ? 1 : 0]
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

  #rankLocation(location: ClientLocation): ByFamily {
    const all = bandsFor(location, this.#sources)
    return this.#keep(location, hasIpv6 => {
      const bands = hasIpv6 ? withIpv6(all) : all
      return bands[0] && rankBands('location', bands, Math.max(fallbackCount, bands[0].length))
    })
  }

  #rankHere(bands: Bands<LiveEdge>): ByFamily {
    return this.#keep(bands, hasIpv6 => {
      const usable = hasIpv6 ? withIpv6(bands) : bands
      return rankBands('here', usable, regionCount(usable, this.#sources.rttMs))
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

/** Returns how many edges a client without a location gets. All count until one is known to be in another region. */
export function regionCount(bands: Bands<LiveEdge>, rttMs: Distances['rttMs']): number {
  const distances = bands.flat().map(({ peer }) => rttMs(peer))
  const limitMs = (distances[0] ?? 0) + regionMs
  const nearCount = distances.findIndex(distance => distance !== undefined && distance > limitMs)
  return nearCount < 0 ? distances.length : Math.max(fallbackCount, nearCount)
}

export function rankBands(source: EdgeRanking['source'], bands: Bands<LiveEdge>, most: number): EdgeRanking {
  const pick: EdgeRanking['pick'] = (turn, countMax) => inProportion(bands, turn, Math.min(countMax, most))
  return { source, preferred: bands[0] ?? [], pick }
}

function withIpv6(bands: Bands<LiveEdge>): Bands<LiveEdge> {
  return bands.map(band => band.filter(({ ipv6 }) => ipv6 !== '')).filter(band => band.length > 0)
}

/** Returns as many of the nearest edges as are stored for a client. */
export function nearestBands(all: Bands<LiveEdge>): Bands<LiveEdge> {
  const bands: (readonly LiveEdge[])[] = []
  let left = nearMax
  for (const band of all) {
    bands.push(band.length > left ? sample(realRandom, band, left) : band)
    left -= band.length
    if (left <= 0) break
  }
  return bands
}

/** If one edge is nearest, the next band has those that could be nearer and were not measured yet. */
function bandsFor(location: ClientLocation, { serving, coordinateOf }: Distances): Bands<LiveEdge> {
  const bands = nearestBands(bandsOf(serving(), ({ peer }) => expectedMs(location, peer, coordinateOf(peer))))
  const [first = []] = bands
  if (first.length !== 1) return bands
  const others = serving().filter(edge => edge !== first[0])
  const toTry = edgesToTry(
    sample(realRandom, others, consideredMax).map(({ peer }) => peer),
    location.seenMs,
    (a, b) => betweenMs(coordinateOf(a), coordinateOf(b)),
    1,
  )
  const tried = others.filter(({ peer }) => toTry.includes(peer))
  if (tried.length === 0) return bands
  return [first, tried, ...bands.slice(1).map(band => band.filter(edge => !tried.includes(edge)))].filter(
    band => band.length > 0,
  )
}
