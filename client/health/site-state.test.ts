import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testTarget } from '../../services/health/api/testing-targets.ts'
import { healthOfSite, judgeSites } from './site-state.ts'

test('sites are judged by what their visitors get, the worst first', () => {
  const sites = judgeSites({
    targets: [
      testTarget('backup', { affectsVisitors: false }),
      testTarget('both', { affectsVisitors: false }),
      testTarget('cached'),
      testTarget('dead', { reason: 'it sent \x1b[2J' }),
      testTarget('fine', { state: 'healthy' }),
      testTarget('new', { state: 'not-checked', isPending: true }),
      testTarget('unchecked', { state: 'not-checked' }),
    ],
    failingSites: ['both', 'cached', 'dead', 'errors'],
    cachedSites: ['cached'],
  })
  assert.deepEqual(
    sites.map(({ site, state }) => `${site} ${state}`),
    [
      'both failing',
      'dead failing',
      'errors failing',
      'cached stale',
      'backup degraded',
      'unchecked not-checked',
    ],
  )
  assert.equal(
    healthOfSite(sites, 'dead').reason,
    'the origin http://203.0.113.20 of dead is failing: it sent \\x1b[2J',
  )
  assert.equal(healthOfSite(sites, 'fine').state, 'live')
})

test('a site is shown with what its visitors get, or with the edge that its origin refuses', () => {
  const reason = 'it fails only at the edge 192.0.2.2, where its port is closed'
  const refusing = { state: 'healthy', affectsVisitors: false, failingEdge: '192.0.2.2', reason } as const
  const sites = judgeSites({
    targets: [testTarget('quiet', refusing), testTarget('visited', refusing)],
    failingSites: ['cut', 'visited'],
    siteFailures: ['cut', 'visited'].map(site => ({ site, reason: 'it breaks off', isLasting: false })),
    cachedSites: [],
  })
  const cause = 'fails only at the edge 192.0.2.2, where its port is closed'
  assert.deepEqual(
    sites.map(({ state, reason }) => `${state}: ${reason}`),
    [
      'failing: it breaks off',
      `failing: the origin http://203.0.113.20 of visited ${cause}`,
      `degraded: the origin http://203.0.113.20 of quiet ${cause}`,
    ],
  )
})

test('a failing service fails its site only if visitors reach it through the edges', () => {
  const targets = [
    testTarget('lab', { kind: 'service' }),
    testTarget('demo', { kind: 'service', isTunnel: true }),
  ]
  assert.deepEqual(
    judgeSites({ targets, failingSites: [], cachedSites: [] }).map(({ site, state }) => `${site} ${state}`),
    ['demo failing', 'lab degraded'],
  )
})
