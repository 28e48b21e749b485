import assert from 'node:assert/strict'
import { test } from 'node:test'
import { countryCodes } from '../../base/geography/countries.ts'
import { distanceKm } from '../../base/geography/globe.ts'
import { areaOf, areaPattern, noArea, placeOfArea } from './areas.ts'

const city = (latitude: number, longitude: number) => ({ latitude, longitude, radiusKm: 0 })

test('only clients far from the centre of their country have a cell', () => {
  for (const [country, place, expected] of [
    ['DE', undefined, 'DE'],
    ['DE', city(53.6, 10), 'DE'],
    ['US', undefined, 'US'],
    ['US', city(41.9, -87.6), 'US'],
    ['US', city(40.7, -74), 'US 40,-70'],
    ['US', city(34, -118.2), 'US 30,-120'],
    ['AU', city(-32, 115.9), 'AU -30,120'],
    ['FR', city(-1, -2), 'FR 0,0'],
    ['ZZ', city(0, 0), noArea],
  ] as const)
    assert.equal(areaOf(country, place), expected)
})

test('a cell contains its clients, and has a name that other edges accept', () => {
  for (let latitude = -90; latitude <= 90; latitude += 7.5)
    for (let longitude = -180; longitude <= 180; longitude += 7.5) {
      const area = areaOf('SG', city(latitude, longitude))
      assert.match(area, areaPattern)
      assert.ok(distanceKm(placeOfArea(area)!, city(latitude, longitude)) <= 800, area)
    }
  for (const country of countryCodes) assert.match(country, areaPattern)
})
