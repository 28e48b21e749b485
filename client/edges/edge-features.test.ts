import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { type Announcement, announcedFeatures } from '../../base/api/features.ts'
import { createPinnedServer } from '../../base/io/pinned/testing-server.ts'
import {
  ignoresRules,
  missingFeature,
  refuseOutdated,
  requireCurrentEdges,
  requireFeature,
} from './edge-features.ts'

const reportsOf = (...statuses: (Announcement | undefined)[]) =>
  statuses.map((status, i) => ({ edge: { address: `192.0.2.${i + 1}` }, status }))

const previous = { version: '0.8.0', features: ['rules'] }

test('an edge still announces every feature that release 0.8.0 asks for', () => {
  const file = new URL('../../test/releases/0.8.0/responses.json', import.meta.url)
  const { features } = JSON.parse(readFileSync(file, 'utf8'))['GET /inxt/status']
  assert.deepEqual(announcedFeatures.slice(0, features.length), features)
})

test('an edge lacks the features that it does not announce, unless it is silent', () => {
  const present = { version: '0.9.0', features: announcedFeatures }
  assert.equal(missingFeature(reportsOf(undefined, present), 'home-edge'), undefined)
  assert.throws(() => requireFeature(reportsOf(present, previous), 'home-edge'), {
    code: 'edge/failed',
    message: '192.0.2.2 runs release 0.8.0, which lacks home edges',
    hint: 'Upgrade that edge to release 0.9.0 or later.',
  })
  assert.match(missingFeature(reportsOf({ version: '0.7.0' }), 'home-edge')!.hint, /0\.8\.0 first/)
})

test('only edges before the previous release are refused, with the release to install first', () => {
  refuseOutdated(reportsOf(previous, undefined, { version: '0.10.0' }, { version: '1.0.0' }))
  const mixed = reportsOf({ version: '0.7.0' }, previous, { version: '0.1.0' }, { version: '0.7.0' })
  assert.throws(() => refuseOutdated(mixed, { code: 'rule/unsupported', override: '--force' }), {
    code: 'rule/unsupported',
    message:
      '192.0.2.1, 192.0.2.4 run release 0.7.0, which is too old for this release; ' +
      '192.0.2.3 runs release 0.2.0 or earlier, which is too old for this release',
    hint: 'Upgrade all edges to release 0.8.0 first, one release at a time. Or accept that with --force.',
  })
})

test('an offline edge stops a change only if it is remembered as too old', async t => {
  const remembered = { peer: 'second', address: '127.0.0.2', version: '0.8.0', startedAt: 1 }
  const server = createPinnedServer((_, response) =>
    response.end(JSON.stringify({ version: '0.9.0', peerFeatures: [remembered] })),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const httpPort = (server.address() as AddressInfo).port
  const live = { address: '127.0.0.1', httpPort, peerKey: server.peerKey }
  const edges = [live, { ...live, address: remembered.address }]
  await requireCurrentEdges(edges)
  remembered.version = '0.4.0'
  await assert.rejects(requireCurrentEdges(edges), /127.0.0.2 runs release 0.4.0/)
})

test('only an edge before release 0.5.0 ignores rules', () => {
  const statuses = ['0.4.0', '0.5.0', '0.6.0'].map(release => {
    const file = new URL(`../../test/releases/${release}/responses.json`, import.meta.url)
    return JSON.parse(readFileSync(file, 'utf8'))['GET /inxt/status']
  })
  assert.deepEqual(
    [...statuses, undefined].map(status => ignoresRules({ status })),
    [true, false, false, false],
  )
})
