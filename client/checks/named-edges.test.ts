import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { agreedServing, askForShares } from './named-edges.ts'

const candidate = {
  address: '192.0.2.1',
  peer: '',
  isChosen: true,
  reason: 'nearest',
  rttMs: null,
  isMeasured: false,
  load: null,
  reputation: { score: 1, excluded: false, evidence: [] },
}

test('one edge neither decides while most are silent, nor claims more than a full share', async () => {
  let answersLeft = 0
  await using server = createServer((_, response) => {
    const candidates = [{ ...candidate, share: 1e9 }]
    if (answersLeft-- <= 0) response.writeHead(500).end()
    else response.end(JSON.stringify({ name: '', client: '', source: '', addresses: [], candidates }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edge = { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  const sharesWith = async (answers: number): Promise<number[]> => {
    answersLeft = answers
    return [...(await askForShares([edge, edge, edge], 'shop')).values()]
  }
  assert.deepEqual(await sharesWith(1), [])
  assert.deepEqual(await sharesWith(2), [1])
})

test('an edge that only lists itself does not count as serving', () => {
  const statuses = [
    { address: 'a', serving: ['a', 'b'] },
    { address: 'b', serving: ['a', 'b'] },
    { address: 'c', serving: ['c'] },
    undefined,
  ]
  assert.deepEqual(agreedServing(statuses), ['a', 'b'])
  assert.deepEqual(agreedServing(statuses.slice(2)), ['c'])
})

test('in a network that is split in halves, all edges are in DNS', () => {
  const statuses = ['ab', 'cd'].flatMap(half => [...half].map(address => ({ address, serving: [...half] })))
  assert.deepEqual(agreedServing(statuses), ['a', 'b', 'c', 'd'])
})
