// Where the people of each country live.
//
// A row of countries.json has a latitude, a longitude and a radius in km. The centre is the geometric median of the
// country's towns, weighted by their inhabitants, and the circle contains 95 % of these. The towns are those of
// GeoNames with at least 1,000 inhabitants (https://www.geonames.org, CC BY 4.0).

import countries from './countries.json' with { type: 'json' }
import type { Place } from './globe.ts'

const places = new Map<string, Place>(
  Object.entries(countries).map(([code, [latitude = 0, longitude = 0, radiusKm = 0]]) => [
    code,
    { latitude, longitude, radiusKm },
  ]),
)

/** Codes of ISO 3166-1. */
export const countryCodes: readonly string[] = [...places.keys()]

export function placeOfCountry(code: string): Place | undefined {
  return places.get(code)
}
