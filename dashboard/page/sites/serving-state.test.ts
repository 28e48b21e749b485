import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EdgeOverview } from '../../overviews/edge-summaries.ts'
import { servingOf } from './serving-state.ts'

const serves = { brokenSites: [], deniedSites: 1, deniedLabels: ['other'] }
const denies = { ...serves, deniedLabels: ['shop'] }

const servingAt = (...reports: (object | undefined)[]) =>
  servingOf(
    'shop',
    reports.map((report, i) => ({ address: `192.0.2.${i + 1}`, report }) as EdgeOverview),
  )

test('a site is live only if no edge refuses it or fails with it', () => {
  assert.equal(servingAt(serves, undefined).state, 'Live')
  assert.equal(servingAt(denies, undefined).state, 'Refused')
  assert.deepEqual(servingAt(serves, denies), {
    state: 'Partly refused',
    brokenAt: [],
    deniedAt: ['192.0.2.2'],
  })
  assert.equal(servingAt(denies, { ...serves, brokenSites: ['shop'] }).state, 'Broken')
  assert.equal(servingAt({ ...serves, deniedLabels: [] }).state, 'Published')
})
