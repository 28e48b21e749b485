import assert from 'node:assert/strict'
import { test } from 'node:test'
import { edgeOrigin } from './edge-origin.ts'

test('the URL of an edge is valid for both kinds of addresses', () => {
  const origins = ['192.0.2.1', '2001:db8::1'].map(address => edgeOrigin({ address, httpPort: 8080 }))
  assert.deepEqual(origins, ['http://192.0.2.1:8080', 'http://[2001:db8::1]:8080'])
})
