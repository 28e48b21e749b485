// What the round trips to its visitors say about the place of an edge.

import { kmPerMs, type Place, shortestMs } from '../../base/geography/globe.ts'
import { type Area, placeOfArea } from './areas.ts'
import type { Measurement } from './handshake-times.ts'

type Areas = ReadonlyMap<Area, Measurement>

/** Visitors with a shorter round trip are in the region of the edge. */
const nearMs = 40

function isFasterThanLight(area: Area, { rttMs }: Measurement, place: Place): boolean {
  return rttMs < shortestMs(placeOfArea(area) ?? place, place)
}

/** Whether all near visitors are somewhere else. Some always are, because proxies have misplaced addresses too. */
export function visitorsContradict(place: Place, areas: Areas): boolean {
  const near = [...areas].filter(([, { rttMs }]) => rttMs <= nearMs)
  const areSeveral = near.length > 1 || near.some(([, { isConfirmed }]) => isConfirmed)
  return areSeveral && near.every(([area, measurement]) => isFasterThanLight(area, measurement, place))
}

/** Returns the circle from which light reaches the area with the shortest round trip in time. */
export function reachOf(areas: Areas): Place | undefined {
  const [nearest] = [...areas].sort(([, a], [, b]) => a.rttMs - b.rttMs)
  const place = nearest && placeOfArea(nearest[0])
  return place && { ...place, radiusKm: place.radiusKm + nearest[1].rttMs * kmPerMs }
}
