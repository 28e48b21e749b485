// How near the edges are that visitors get. Some cities of a world have an edge, and each of the others is an area.
//
// Each visitor comes from another network, and takes a random address of its answer, as clients do.

import { distanceKm } from '../../base/geography/globe.ts'
import { integerBelow, type Random, sample, seededRandom } from '../../base/random.ts'
import { distanceMs } from '../../overlay/coordinates/coordinate.ts'
import { expectRoundTrips, type SurveyedEdge } from '../../resolver/selection/expected-round-trips.ts'
import { HandshakeTimes } from '../../resolver/selection/handshake-times.ts'
import { type NearEdges, nearEdges } from '../../resolver/selection/near-edges.ts'
import { settledPoints } from '../coordinates/coordinate-world.ts'
import { jitter } from '../coordinates/jitter.ts'
import { mean, meanOfEach } from '../scenario.ts'
import type { World } from './world.ts'

export const methods = [
  'nearest edge',
  'round robin',
  'distance on the globe',
  'new',
  'after the visits',
] as const

/** Mean round trips of the areas. */
export type Steering = Record<(typeof methods)[number], number>

interface Options {
  readonly edgeCount: number
  /** Number of edges that claim the shortest round trip that light allows. */
  readonly liars: number
  readonly visits: number
}

const spareMs = 25
/** An edge reports its round trips to this many others. Coordinates predict the rest. */
const neighboursMax = 16

export function steer(
  { matrix, places }: World,
  seed: number,
  { edgeCount, liars, visits }: Options,
): Steering {
  const random = seededRandom(seed)
  const cities = sample(random, [...places.keys()], edgeCount)
  const between = matrix.part(cities)
  const points = settledPoints(between, seed)
  const neighbours = cities.map((_, a) =>
    between
      .others(a)
      .sort((b, c) => between.rttMs(a, b) - between.rttMs(a, c))
      .slice(0, neighboursMax),
  )
  const betweenMs = (a: number, b: number): number => {
    if (a === b) return 0
    const isReported = neighbours[a]!.includes(b) || neighbours[b]!.includes(a)
    return isReported ? between.rttMs(a, b) : distanceMs(points[a]!, points[b]!)
  }
  const areas = [...places.keys()].filter(area => !cities.includes(area))
  const results = areas.map((area): Steering => {
    const here = places[area]!
    const rttMs = (edge: number): number => matrix.rttMs(area, cities[edge]!)
    const apartKm = (edge: number): number => distanceKm(here, places[cities[edge]!]!)
    const edges = [...cities.keys()].filter(edge => rttMs(edge) > 0)
    const times = cities.map(() => new HandshakeTimes())
    const choose = (): NearEdges<number> => {
      const survey = new Map<number, SurveyedEdge>(
        edges.map(edge => [edge, { place: places[cities[edge]!], areas: times[edge]!.measurements(1) }]),
      )
      return nearEdges(edges, expectRoundTrips('', here, survey, betweenMs), betweenMs, spareMs)!
    }
    const atFirst = meanMs(choose(), rttMs)
    for (let visitor = 0; visitor < visits; visitor++) {
      const edge = pick(choose(), random)
      const claimedMs = edge < liars ? apartKm(edge) / 100 : jitter(rttMs(edge), random)
      times[edge]!.add('', Uint8Array.of(1, 1, visitor, 1), claimedMs)
    }
    return {
      'nearest edge': Math.min(...edges.map(rttMs)),
      'round robin': mean(edges.map(rttMs)),
      'distance on the globe': rttMs(edges.reduce((a, b) => (apartKm(b) < apartKm(a) ? b : a))),
      new: atFirst,
      'after the visits': meanMs(choose(), rttMs),
    }
  })
  return meanOfEach(results)
}

const namedOf = ({ nearest, spare }: NearEdges<number>): readonly number[] =>
  spare === undefined ? nearest : [...nearest, spare]

function pick(near: NearEdges<number>, random: Random): number {
  const edges = random.next() < near.triedShare ? near.tried : namedOf(near)
  return edges[integerBelow(random, edges.length)]!
}

function meanMs(near: NearEdges<number>, rttMs: (edge: number) => number): number {
  const triedMs = near.triedShare > 0 ? near.triedShare * mean(near.tried.map(rttMs)) : 0
  return triedMs + (1 - near.triedShare) * mean(namedOf(near).map(rttMs))
}
