// What the round trips to its visitors say about the place of an edge.

import { kmPerMs, type Place, shortestMs } from '../../base/geography/globe.ts'
import { type Area, placeOfArea } from './areas.ts'
import { fitsOthers } from './contradicted-places.ts'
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

/** For an edge without a place: the measurements that put it where its round trips to `others` allow. */
export function possibleMeasurements(areas: Areas, others: Parameters<typeof fitsOthers>[1]): Areas {
  const isPossible = ([area, { rttMs }]: [Area, Measurement]): boolean => {
    const place = placeOfArea(area)
    return place !== undefined && fitsOthers({ ...place, radiusKm: place.radiusKm + rttMs * kmPerMs }, others)
  }
  return new Map([...areas].filter(isPossible))
}
