// The cities of the benchmark, and the round trips between them.

import { readFileSync } from 'node:fs'
import { distanceKm, type Place } from '../../base/geography/globe.ts'
import { matrixPath } from '../../sim/io/measured-matrices.ts'

/** Country, latitude and longitude. The names are those of the measured matrix. */
const cities = {
  Bangalore: ['IN', 13, 77.6],
  Chicago: ['US', 41.9, -87.6],
  Dubai: ['AE', 25.2, 55.3],
  Frankfurt: ['DE', 50.1, 8.7],
  Jakarta: ['ID', -6.2, 106.8],
  Johannesburg: ['ZA', -26.2, 28],
  Lima: ['PE', -12, -77],
  London: ['GB', 51.5, -0.1],
  'Los Angeles': ['US', 34.1, -118.2],
  Madrid: ['ES', 40.4, -3.7],
  Nairobi: ['KE', -1.3, 36.8],
  'New York': ['US', 40.7, -74],
  'Sao Paulo': ['BR', -23.6, -46.6],
  Seoul: ['KR', 37.6, 127],
  Singapore: ['SG', 1.3, 103.8],
  Stockholm: ['SE', 59.3, 18.1],
  Sydney: ['AU', -33.9, 151.2],
  Tokyo: ['JP', 35.7, 139.7],
  Toronto: ['CA', 43.7, -79.4],
} as const

export type City = keyof typeof cities

export const countryOf = (city: City): string => cities[city][0]

export function placeOf(city: City): Place {
  const [, latitude, longitude] = cities[city]
  return { latitude, longitude, radiusKm: 0 }
}

export interface RoundTrips {
  /** One sentence for the report. */
  readonly source: string
  between(a: City, b: City): number
}

const withinCityMs = 1
/** Light in fibre covers 100 km and back in 1 ms, and cables are about twice as long as the great circle. */
const kmPerMs = 50

export function readRoundTrips(): RoundTrips {
  const file = matrixPath('wonder242_min.csv')
  if (file === undefined)
    return {
      source:
        'Round trips are estimated from the distance on the globe, so no cable takes a detour. ' +
        'Set INXT_MATRICES for measured ones.',
      between: (a, b) => withinCityMs + distanceKm(placeOf(a), placeOf(b)) / kmPerMs,
    }
  const labels: { city: string }[] = JSON.parse(
    readFileSync(matrixPath('wonder242_min.labels.json')!, 'utf8'),
  )
  const lines = readFileSync(file, 'utf8').split('\n')
  const indexOf = (city: City): number => labels.findIndex(label => label.city === city)
  return {
    source: 'Round trips are those that WonderNetwork measured between the cities.',
    between(a, b) {
      const ms = a === b ? withinCityMs : Number(lines[indexOf(a)]?.split(',')[indexOf(b)])
      if (!(ms > 0)) throw new Error(`${file} has no round trip between ${a} and ${b}`)
      return ms
    },
  }
}
