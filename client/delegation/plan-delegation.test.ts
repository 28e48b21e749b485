import assert from 'node:assert/strict'
import { test } from 'node:test'
import { unregisteredGlue } from './plan-delegation.ts'

test('the name server of another provider does not count as an edge that has left', () => {
  const servers = [
    { host: 'present.ns.cdn.example.org', addresses: ['127.0.9.1'] },
    { host: 'left.ns.cdn.example.org', addresses: ['127.0.9.2'] },
    { host: 'ns1.example.org', addresses: ['127.0.9.3'] },
  ]
  const present = { suffix: 'cdn.example.org', servers, ttlS: 3600, ds: [] }
  assert.deepEqual(unregisteredGlue(present, ['127.0.9.1'], ['127.0.9.53']), ['127.0.9.2'])
})
