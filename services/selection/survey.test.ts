import assert from 'node:assert/strict'
import { test } from 'node:test'
import { placeOfCountry } from '../../base/geography/countries.ts'
import { testEdge } from './io/testing-selector.ts'
import { surveyOf } from './survey.ts'

test('an edge in a wrong city gets the place of its country', () => {
  const city = (latitude: number, longitude: number) => ({ latitude, longitude, radiusKm: 300 })
  // The database puts New York in San Francisco.
  const listed = [
    { area: 'DE', city: city(50.1, 8.7) },
    { area: 'US 30,-120', city: city(34, -118.2) },
    { area: 'US 40,-120', city: city(37.7, -122.4) },
  ]
  const edges = ['fra', 'lax', 'nyc'].map((peer, i) => testEdge(peer, `203.0.113.${i}`))
  const peers: Record<string, [string, number][]> = {
    fra: [
      ['lax', 145],
      ['nyc', 80],
    ],
    lax: [['nyc', 65]],
    nyc: [],
  }
  const survey = surveyOf(
    edges,
    peer => ({ peers: peers[peer]! }),
    octets => ({ ...listed[octets[3]!]!, scopeBits: 24 }),
  )
  assert.deepEqual(
    edges.map(({ peer }) => survey.get(peer)!.place),
    [listed[0]!.city, listed[1]!.city, placeOfCountry('US')],
  )
})
