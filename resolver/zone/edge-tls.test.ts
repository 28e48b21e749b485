import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tlsPortOf } from './edge-tls.ts'

test('returns the TLS port only if all edges have the same', () => {
  const portOf = (...ports: number[]): number => tlsPortOf(ports.map(httpsPort => ({ httpsPort })))
  assert.deepEqual([portOf(), portOf(443), portOf(443, 443)], [0, 443, 443])
  assert.deepEqual([portOf(443, 0), portOf(0, 443), portOf(443, 8443), portOf(0, 0)], [0, 0, 0, 0])
})
