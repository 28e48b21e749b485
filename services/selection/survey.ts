// What is known about the places and round trips of the serving edges. Every edge makes the same survey from the same
// reports and the same database, so an area gets the same answer from all of them.

import { placeOfCountry } from '../../base/geography/countries.ts'
import { parseIpv4 } from '../../base/ip-address.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { isPublic } from '../../resolver/selection/client-network.ts'
import { type ClaimedPlace, contradictedPlaces } from '../../resolver/selection/contradicted-places.ts'
import type { SurveyedEdge } from '../../resolver/selection/expected-round-trips.ts'
import { possibleMeasurements, visitorsContradict } from '../../resolver/selection/place-by-visitors.ts'
import type { LiveEdge } from '../live-edges.ts'
import { type EdgeReport, measurementsOf } from './edge-report.ts'
import type { Located } from './io/area-database.ts'

export interface SurveyEntry extends SurveyedEdge {
  /** The place before it was compared with the round trips. */
  readonly claim: ClaimedPlace | undefined
  /** Round trips that this edge measured to others. */
  readonly peersMs: ReadonlyMap<PeerId, number>
}

/** Empty if areas make no difference: with one edge, or without any place or measurement. */
export type Survey = ReadonlyMap<PeerId, SurveyEntry>

export type Locate = (octets: Uint8Array) => Located | undefined

const statedRadiusKm = 100

export function surveyOf(
  edges: readonly LiveEdge[],
  reportOf: (peer: PeerId) => EdgeReport | undefined,
  locate: Locate,
): Survey {
  if (edges.length < 2) return new Map()
  const reported = new Map(
    edges.map(({ peer, address }) => {
      const report = reportOf(peer)
      const claim = claimOf(address, report, locate)
      return [peer, { claim, areas: report && measurementsOf(report), peersMs: new Map(report?.peers) }]
    }),
  )
  const links = [...reported].flatMap(([a, { peersMs }]) =>
    [...peersMs.keys()]
      .filter(b => a < b || !reported.get(b)?.peersMs.has(a))
      .map(b => ({ ends: [a, b] as const, rttMs: reportedMs(reported, a, b)! })),
  )
  const places = new Map<PeerId, ClaimedPlace>()
  for (const [peer, { claim, areas = new Map() }] of reported)
    if (claim && (claim.isStated || !visitorsContradict(claim.place, areas))) places.set(peer, claim)
  for (const peer of contradictedPlaces(places, links)) places.delete(peer)
  if (![...reported.values()].some(({ claim, areas }) => claim ?? areas?.size)) return new Map()
  const placedNeighbours = (peer: PeerId) =>
    links.flatMap(({ ends: [a, b], rttMs }) => {
      const other = a === peer ? places.get(b) : b === peer ? places.get(a) : undefined
      return other === undefined ? [] : [[other.place, rttMs] as const]
    })
  return new Map(
    Array.from(reported, ([peer, edge]) => {
      const place = places.get(peer)?.place
      const areas =
        edge.areas && place === undefined
          ? possibleMeasurements(edge.areas, placedNeighbours(peer))
          : edge.areas
      return [peer, { ...edge, place, areas }]
    }),
  )
}

/** Takes the longer of two reports, so that an edge cannot claim to be near another. */
export function reportedMs(
  survey: ReadonlyMap<PeerId, Pick<SurveyEntry, 'peersMs'>>,
  a: PeerId,
  b: PeerId,
): number | undefined {
  const there = survey.get(a)?.peersMs.get(b)
  const back = survey.get(b)?.peersMs.get(a)
  return there === undefined ? back : Math.max(there, back ?? 0)
}

export function claimOf(
  address: string,
  report: EdgeReport | undefined,
  locate: Locate,
): ClaimedPlace | undefined {
  if (report?.location !== undefined) {
    const [latitude, longitude] = report.location
    return { place: { latitude, longitude, radiusKm: statedRadiusKm }, isStated: true }
  }
  const octets = parseIpv4(address)
  const found = octets && isPublic(octets) ? locate(octets) : undefined
  const ofAddress = found?.area.slice(0, 2)
  const country = report?.country ?? ofAddress ?? ''
  const isStated = report?.country !== undefined
  const place = placeOfCountry(country)
  const city = country === ofAddress ? found?.city : undefined
  return city ? { place: city, isStated: false } : place && { place, isStated }
}
