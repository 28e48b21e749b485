// Areas: the groups of clients that get the same edges.
//
// An area is a country, such as `DE`. If the database has coordinates, clients that are far from the centre of their
// country are grouped by cells of ten degrees, such as `US 30,-120`.

import { placeOfCountry } from '../../base/geography/countries.ts'
import { distanceKm, type Place } from '../../base/geography/globe.ts'

export type Area = string

/** Clients with a private or unknown address. */
export const noArea: Area = ''
export const areaPattern = /^[A-Z]{2}( -?\d{1,2},-?\d{1,3})?$/

const cellDegrees = 10
/** Half the diagonal of a cell at the equator. */
const cellRadiusKm = 800

/** `city` is the place of the client, if the database has one. */
export function areaOf(country: string, city: Place | undefined): Area {
  const centre = placeOfCountry(country)
  if (centre === undefined) return noArea
  if (city === undefined || distanceKm(centre, city) < cellRadiusKm) return country
  const rounded = (degrees: number): number => cellDegrees * Math.round(degrees / cellDegrees)
  return `${country} ${rounded(city.latitude)},${rounded(city.longitude)}`
}

export function placeOfArea(area: Area): Place | undefined {
  const [country = '', cell] = area.split(' ')
  if (cell === undefined) return placeOfCountry(country)
  const [latitude = 0, longitude = 0] = cell.split(',').map(Number)
  return { latitude, longitude, radiusKm: cellRadiusKm }
}
