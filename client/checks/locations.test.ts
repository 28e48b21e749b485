import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EdgeLocation } from '../../base/api/edge.ts'
import { checkLocations } from './locations.ts'

const place = { latitude: 39, longitude: -88, radiusKm: 3000 }
const healthy: EdgeLocation = { place, isStated: false, isContradicted: false, lacksIpv6: false }
const check = (...changes: Partial<EdgeLocation>[]): string[] =>
  checkLocations(
    changes.map((change, i) => ({ address: `192.0.2.${i + 1}`, location: { ...healthy, ...change } })),
  ).map(({ state, what, hint }) => `${state}: ${what}. ${hint}`)

test('healthy edges, and those of earlier releases, get no line', () => {
  assert.deepEqual([...check({}, {}), ...checkLocations([{ address: '192.0.2.1' }])], [])
})

test('each warning names the edge and one setting', () => {
  for (const [changes, expected] of [
    [
      [{}, { place: undefined }],
      /^warning: the location of 192.0.2.2 is unknown\. Set edge.location on 192.0.2.2 /,
    ],
    [
      [{ isContradicted: true }],
      /do not fit latitude 39, longitude -88, where the country database puts it\. Set edge.location on 192.0.2.1 /,
    ],
    [[{ isContradicted: true, isStated: true }], /where its settings put it/],
    [[{ lacksIpv6: true }, {}], /browsers near 192.0.2.1 go there\. Set edge.ipv6 on 192.0.2.1/],
    [
      [{ sharedCountry: 'US' }, { sharedCountry: 'US' }],
      /which edge in US is nearer, .* set clients.countries to \S+city-lite/,
    ],
  ] as const) {
    const lines = check(...changes)
    assert.equal(lines.length, 1)
    assert.match(lines[0]!, expected)
  }
})
