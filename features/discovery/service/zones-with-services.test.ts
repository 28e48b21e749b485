import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Name, nameText, parseName } from '../../../resolver/wire/name.ts'
import { createUnavailableZone, type Zone } from '../../../resolver/zone/zone.ts'
import { withZonesBelow } from './zones-with-services.ts'

const denial: NonNullable<Zone['denial']> = {
  nodata: () => [],
  nxdomain: () => [],
  wildcard: () => [],
  wildcardNodata: () => [],
}
const signed = { ...createUnavailableZone(parseName('mysite.inxt')), denial }
const unsigned = createUnavailableZone(parseName('other.inxt'))

test('only signed zones get zones below them, and the array stays while they are the same', () => {
  let zones: readonly Zone[] = [signed, unsigned]
  let domains = ['mysite', 'lab.mysite', 'deep.lab.mysite']
  let version = 1
  const all = withZonesBelow({
    zones: () => zones,
    version: () => version,
    domainsOf: () => domains,
    labelOf: apex => nameText(apex).split('.')[0],
    create: (site: Name, _label, domain) => createUnavailableZone(parseName(`${domain}.${nameText(site)}`)),
  })
  const apexes = (): string[] => all().map(({ apex }) => nameText(apex))
  assert.deepEqual(apexes(), ['mysite.inxt.', 'other.inxt.', 'lab.mysite.inxt.'])
  const first = all()
  version++
  assert.equal(all(), first)
  domains = ['office.mysite']
  version++
  assert.deepEqual(apexes(), ['mysite.inxt.', 'other.inxt.', 'office.mysite.inxt.'])
  zones = [unsigned]
  assert.equal(all(), zones)
})
