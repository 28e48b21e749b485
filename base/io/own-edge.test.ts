import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixOwnEdge, isOwnEdge, reachedAt, useOwnEdge, visitedAt } from './own-edge.ts'

const edge = { hasAddress: false, listensAt: '10.0.0.2', ports: [{ registered: 443, listening: 4443 }] }

test('behind NAT, a visit passes the web server of the machine, and a call does not', () => {
  useOwnEdge({ ...edge, address: '192.0.2.1' })
  assert.deepEqual(visitedAt('192.0.2.1', 443), { host: '10.0.0.2', port: 4443 })
  useOwnEdge({ ...edge, address: '192.0.2.1', hasFront: true })
  assert.deepEqual(visitedAt('192.0.2.1', 443), { host: '10.0.0.2', port: 443 })
  assert.deepEqual(reachedAt('192.0.2.1', 443), { host: '10.0.0.2', port: 4443 })
  assert.ok(isOwnEdge('10.0.0.2', 443), 'so that HTTPS_PROXY does not apply')
})

test('settings that wait for a restart do not redirect the calls of a running edge', () => {
  useOwnEdge({ ...edge, address: '192.0.2.2' })
  fixOwnEdge()
  useOwnEdge({ ...edge, address: '192.0.2.2', ports: [{ registered: 443, listening: 8443 }] })
  assert.deepEqual(reachedAt('192.0.2.2', 443), { host: '10.0.0.2', port: 4443 })
})
