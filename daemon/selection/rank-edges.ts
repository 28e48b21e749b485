// The edges among which a client's answers alternate, in order: the operator's map, the plan for overloaded edges, the
// client's location, the distance from this edge.

import { realRandom } from '../../base/io/secure-random.ts'
import { sample } from '../../base/random.ts'
import { distanceMs, isPlaced } from '../../overlay/coordinates/coordinate.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { MappedEdge } from '../../resolver/selection/client-map.ts'
import { type Bands, bandsOf, inProportion } from '../../resolver/selection/distance-bands.ts'
import { type LoadPlan, twoInProportion } from '../../resolver/selection/load-plan.ts'
import { SteadyDistances } from '../../resolver/selection/steady-distances.ts'
import { edgesToTry } from '../../resolver/selection/trial-edges.ts'
import type { LiveEdge } from '../live-edges.ts'
import { type ClientLocation, type ClientSources, expectedMs } from './client-locations.ts'

/** Clients without a known location all get the edges near this one. */
export const unplaced = Symbol('clients without a location')
export type ClientKey = ClientLocation | typeof unplaced

export interface EdgeRanking {
  readonly source: 'map' | 'plan' | 'location' | 'here'
  /** The client gets these edges in turn. Further ones are a fallback. */
  readonly preferred: readonly LiveEdge[]
  /** Returns the edges for the answer with the number `turn`, best first. */
  pick(turn: number, countMax: number): LiveEdge[]
}

/**
 * For a client with a known location only the nearest band is returned, because resolvers shuffle answers; but at
 * least this many edges, so that there is a second one if the first does not respond.
 */
const fallbackCount = 2
/** This many edges are stored for a client, chosen at random among equally near ones. An answer has fewer. */
const nearMax = 16
/** This many edges are compared to find one that is worth a trial. */
const trialsAmongMax = 64

export interface EdgeRanker {
  choose(line: readonly MappedEdge[] | undefined, client: ClientKey, hasIpv6: boolean): EdgeRanking
  /** Returns the bands as seen from this edge. */
  here(): Bands<LiveEdge>
  /** Whether a line of the map has a serving edge. */
  isServed(line: readonly MappedEdge[] | undefined): boolean
}

export function createEdgeRanker(
  options: ClientSources,
  plan: LoadPlan<PeerId, ClientKey>,
  now: () => number,
): EdgeRanker {
  const here = createLocalBands(options, now)
  const find = createEdgeIndex(options)
  const near = new WeakMap<ClientLocation, { among: readonly LiveEdge[]; bands: Bands<LiveEdge> }>()
  const nearTo = (location: ClientLocation): Bands<LiveEdge> => {
    const among = options.serving()
    const known = near.get(location)
    if (known?.among === among) return known.bands
    const bands = bandsFor(location, options)
    near.set(location, { among, bands })
    return bands
  }
  const mapped = (line: readonly MappedEdge[] | undefined, hasIpv6: boolean): Weighted[] =>
    line === undefined
      ? []
      : find(
          line.map(({ address, weight }) => [address, weight]),
          hasIpv6,
        )
  /** A plan with an edge that no longer serves has no effect. */
  const planned = (client: ClientKey, hasIpv6: boolean): Weighted[] => {
    const shares = plan.sharesOf(client)
    if (shares === undefined) return []
    const found = find(
      shares.map(({ edge, share }) => [edge, share]),
      hasIpv6,
    )
    return found.length === shares.length ? found : []
  }
  return {
    here,
    isServed: line => mapped(line, false).length > 0,
    choose(line, client, hasIpv6) {
      const assigned = mapped(line, hasIpv6)
      if (assigned.length > 0)
        return choiceOf('map', assigned, (turn, countMax) =>
          inProportion([assigned], turn, countMax, ({ share }) => share).map(({ edge }) => edge),
        )
      const shares = planned(client, hasIpv6)
      if (shares.length > 0)
        return choiceOf('plan', shares, (turn, countMax) => twoInProportion(shares, turn).slice(0, countMax))
      const among = (bands: Bands<LiveEdge>): Bands<LiveEdge> => (hasIpv6 ? withIpv6(bands) : bands)
      const near = client === unplaced ? [] : among(nearTo(client))
      const bands = near.length > 0 ? near : among(here())
      const preferred = bands[0] ?? []
      const most = near.length > 0 ? Math.max(fallbackCount, preferred.length) : Number.POSITIVE_INFINITY
      return {
        source: near.length > 0 ? 'location' : 'here',
        preferred,
        pick: (turn, countMax) => inProportion(bands, turn, Math.min(countMax, most)),
      }
    },
  }
}

function choiceOf(
  source: EdgeRanking['source'],
  among: readonly Weighted[],
  pick: EdgeRanking['pick'],
): EdgeRanking {
  return { source, preferred: among.map(({ edge }) => edge), pick }
}

/** Keeps the edges with an IPv6 address. The result is cached, because the same bands are requested repeatedly. */
function withIpv6(bands: Bands<LiveEdge>): Bands<LiveEdge> {
  const known = ipv6Bands.get(bands)
  if (known !== undefined) return known
  const left = bands.map(band => band.filter(({ ipv6 }) => ipv6 !== '')).filter(band => band.length > 0)
  ipv6Bands.set(bands, left)
  return left
}
const ipv6Bands = new WeakMap<Bands<LiveEdge>, Bands<LiveEdge>>()

interface Weighted {
  readonly edge: LiveEdge
  readonly share: number
}

/** Finds serving edges by address and by peer. Others are left out. */
function createEdgeIndex({ serving }: ClientSources) {
  let among: readonly LiveEdge[] | undefined
  let byKey: ReadonlyMap<string, LiveEdge> = new Map()
  return (shares: Iterable<readonly [key: string, share: number]>, hasIpv6 = false): Weighted[] => {
    if (among !== serving()) {
      among = serving()
      byKey = new Map(
        among.flatMap(edge => [edge.ipv6, edge.address, edge.peer].map(key => [key, edge] as const)),
      )
    }
    const found: Weighted[] = []
    for (const [key, share] of shares) {
      const edge = byKey.get(key)
      if (edge !== undefined && !(hasIpv6 && edge.ipv6 === '')) found.push({ edge, share })
    }
    return found
  }
}

/** The returned bands are at most a second old. */
function createLocalBands({ serving, rttMs }: ClientSources, now: () => number): () => Bands<LiveEdge> {
  const steady = new SteadyDistances<PeerId>()
  let kept: { among: readonly LiveEdge[]; untilAt: number; bands: Bands<LiveEdge> } | undefined
  return () => {
    const among = serving()
    if (kept?.among !== among || now() >= kept.untilAt) {
      const distances = steady.update(among.map(({ peer }) => [peer, rttMs(peer)]))
      kept = { among, untilAt: now() + 1000, bands: bandsOf(among, ({ peer }) => distances.get(peer)) }
    }
    return kept.bands
  }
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
function bandsFor(location: ClientLocation, { serving, coordinateOf }: ClientSources): Bands<LiveEdge> {
  const bands = nearestBands(bandsOf(serving(), ({ peer }) => expectedMs(location, peer, coordinateOf(peer))))
  const [first = []] = bands
  if (first.length !== 1) return bands
  const others = serving().filter(edge => edge !== first[0])
  const trials = edgesToTry(
    sample(realRandom, others, trialsAmongMax).map(({ peer }) => peer),
    location.seenMs,
    (a, b) => {
      const [from, to] = [coordinateOf(a)?.base, coordinateOf(b)?.base]
      return from && to && isPlaced(from) && isPlaced(to) ? distanceMs(from.point, to.point) : undefined
    },
    1,
  )
  const tried = others.filter(({ peer }) => trials.includes(peer))
  if (tried.length === 0) return bands
  return [first, tried, ...bands.slice(1).map(band => band.filter(edge => !tried.includes(edge)))].filter(
    band => band.length > 0,
  )
}
