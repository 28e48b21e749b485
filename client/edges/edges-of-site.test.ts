import assert from 'node:assert/strict'
import { test } from 'node:test'
import { unsigned, version } from '../../resolver/owner-zones/testing-owner-zones.ts'
import { admissionOf } from './edges-of-site.ts'

const nowS = Math.floor(Date.now() / 1000)

test('secrets are only for edges whose addresses the owner signed', () => {
  const isAdmitted = admissionOf(version(1, { atS: nowS }), 'site', 'site.inxt')!
  const rows = [
    ['192.0.2.9'],
    ['2001:db8::9', '192.0.2.9'],
    ['192.0.2.1'],
    ['192.0.2.8'],
    ['2001:db8::9'],
    [],
  ]
  assert.deepEqual(
    rows.map(addresses => isAdmitted({ addresses })),
    [true, true, false, false, false, false],
  )
  assert.equal(admissionOf(unsigned(1), 'site', 'site.inxt'), undefined, 'the choice is left to the edges')
  const expired = version(1, { atS: nowS - 30 * 86_400 })
  assert.throws(
    () => admissionOf(expired, 'site', 'site.inxt'),
    /zone of site is not served: signatures expired/,
  )
})
