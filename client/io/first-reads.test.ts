import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { isConfirmedChain, keepFirstReads, takeFirstEdges } from './first-reads.ts'

const edges = [{ address: '192.0.2.1' } as NetworkEdge]

function readEarlier(t: TestContext, ageMs = 0): Addresses {
  const addresses = { chainId: 7 } as Addresses
  const clock = t.mock.method(Date, 'now', () => 10_000)
  keepFirstReads(addresses, 'urls', edges)
  clock.mock.mockImplementation(() => 10_000 + ageMs)
  return addresses
}

test('the edges are returned once, and the chain stays confirmed', t => {
  const addresses = readEarlier(t)
  assert.equal(takeFirstEdges(addresses, 'urls'), edges)
  assert.equal(takeFirstEdges(addresses, 'urls'), undefined)
  assert.ok(isConfirmedChain(addresses, 'urls'))
})

test('first reads apply neither to other endpoints nor to another opening of the network', t => {
  const addresses = readEarlier(t)
  assert.ok(!isConfirmedChain(addresses, 'other urls'))
  assert.equal(takeFirstEdges(addresses, 'other urls'), undefined)
  assert.ok(!isConfirmedChain({ ...addresses }, 'urls'))
  assert.equal(takeFirstEdges({ ...addresses }, 'urls'), undefined)
})

for (const ageMs of [2001, -2001])
  test(`the edges expire when the clock has moved by ${ageMs} ms`, t => {
    assert.equal(takeFirstEdges(readEarlier(t, ageMs), 'urls'), undefined)
  })
