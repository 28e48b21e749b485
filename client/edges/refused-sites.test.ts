import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { needsAttention, unpaidWarnings } from './refused-sites.ts'

test('a publication warns only if an edge that has confirmed it refuses that name', async () => {
  const usual = { hasWrongClock: false, hasFullDisk: false, deniedSites: [], deniedRoots: [] }
  const withdrawal = { ...usual, incompleteSites: ['shop'], unpaidSites: ['shop'] }
  await using server = createServer((_, response) => {
    response.setHeader('content-type', 'application/json')
    response.end(JSON.stringify({ peer: '', now: 0, unpaidCauses: ['name'], withdrawal }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edges = [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }]
  assert.deepEqual(await unpaidWarnings(edges, { name: 'blog', edges }), [])
  assert.deepEqual(await unpaidWarnings(edges, { name: 'shop', edges: [] }), [])
  assert.match(`${await unpaidWarnings(edges, { name: 'shop', edges })}`, /as unpaid.*account accept shop/)
})

test('an edge that the owner may never have chosen raises no alarm while others serve the site', () => {
  const alarms = (isTotal: boolean) =>
    ['cap', 'edge', undefined].map(cause => needsAttention({ cause, isTotal }))
  assert.deepEqual(alarms(false), [true, false, false])
  assert.deepEqual(alarms(true), [true, true, true])
})
