import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SiteHealth } from '../../../client/health/site-state.ts'
import type { EdgeOverview } from '../../overviews/edge-summaries.ts'
import { servingOf } from './serving-state.ts'

const serves = { deniedSites: 1, deniedLabels: ['other'] }
const denies = { ...serves, deniedLabels: ['shop'] }

const live: SiteHealth = { site: 'shop', state: 'live', reason: '' }

const servingWith = (health: SiteHealth | undefined, ...reports: (object | undefined)[]) =>
  servingOf(
    'shop',
    reports.map((report, i) => ({ address: `192.0.2.${i + 1}`, report }) as EdgeOverview),
    health,
  )
const servingAt = (...reports: (object | undefined)[]) => servingWith(live, ...reports)

test('a site is live only if no edge refuses it', () => {
  assert.equal(servingAt(serves, undefined).state, 'Live')
  assert.equal(servingAt(denies, undefined).state, 'Refused')
  assert.deepEqual(servingAt(serves, denies), {
    state: 'Partly refused',
    reason: '',
    deniedAt: ['192.0.2.2'],
  })
  assert.equal(servingWith({ ...live, state: 'failing' }, denies, serves).state, 'Failing')
  assert.equal(servingAt({ ...serves, deniedLabels: [] }).state, 'Published')
})

test('a site is not live while its health is bad or unknown', () => {
  const states = (['failing', 'stale', 'degraded'] as const).map(
    state => servingWith({ ...live, state, reason: 'why' }, serves).state,
  )
  assert.deepEqual(states, ['Failing', 'Stale copies', 'Degraded'])
  assert.equal(servingWith(undefined, serves).state, 'Published')
})
