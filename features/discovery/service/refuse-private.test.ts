import assert from 'node:assert/strict'
import { test } from 'node:test'
import { refusePrivateIfOpen } from './refuse-private.ts'

const check = (isPrivateNetwork: boolean, ...addresses: string[]) =>
  refusePrivateIfOpen(
    isPrivateNetwork,
    addresses.map(address => ({ address })),
  )

test('a private service is refused where a stranger can run an edge', () => {
  for (const edges of [['192.0.2.1'], ['127.0.0.1', '192.0.2.1'], []])
    assert.throws(() => check(false, ...edges), /cannot keep services private/)
  assert.doesNotThrow(() => check(false, '127.0.0.1', '127.0.0.2'))
  assert.doesNotThrow(() => check(true, '192.0.2.1'))
})
