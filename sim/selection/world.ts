// Cities with their places and the round trips between them.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { countryCodes, placeOfCountry } from '../../base/geography/countries.ts'
import { type Place, usualMs } from '../../base/geography/globe.ts'
import { seededRandom } from '../../base/random.ts'
import { parse } from '../../base/schema.ts'
import { Matrix } from '../coordinates/matrix.ts'

export interface World {
  readonly matrix: Matrix
  readonly places: readonly Place[]
}

const radiusKm = 100
const labelsSchema = v.array(v.object({ lat: v.nullable(v.number()), lon: v.nullable(v.number()) }))

/** `labels` has `lat` and `lon` for each row of the matrix; rows with null are left out. Fault input/invalid. */
export function measuredWorld(matrix: Matrix, labels: unknown): World {
  const rows = parse(labelsSchema, labels, 'input/invalid', `the labels of ${matrix.name}`)
  if (rows.length !== matrix.size)
    throw new Fault('input/invalid', `${matrix.name} needs a label for each row`)
  const placed = rows.flatMap(({ lat, lon }, row) =>
    lat === null || lon === null ? [] : { row, place: { latitude: lat, longitude: lon, radiusKm } },
  )
  return { matrix: matrix.part(placed.map(({ row }) => row)), places: placed.map(({ place }) => place) }
}

/** The centres of all countries. The routes between each two regions of the globe take a random detour. */
export function syntheticWorld(seed: number): World {
  const random = seededRandom(seed)
  const places = countryCodes.map(code => ({ ...placeOfCountry(code)!, radiusKm }))
  const regions = places.map(
    ({ latitude, longitude }) => `${Math.floor(latitude / 30)},${Math.floor(longitude / 30)}`,
  )
  const detours = new Map<string, number>()
  const matrix = new Matrix(`synthetic ${places.length}`, places.length, (i, j) => {
    const route = [regions[i], regions[j]].sort().join(' ')
    detours.set(route, detours.get(route) ?? 0.8 + 2 * random.next() ** 3)
    return 2 + detours.get(route)! * usualMs(places[i]!, places[j]!)
  })
  return { matrix, places }
}
