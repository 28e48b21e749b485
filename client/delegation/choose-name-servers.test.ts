import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Candidate, chooseNameServers } from './choose-name-servers.ts'

function edge(entry: number, changes: Partial<Candidate> = {}): Candidate {
  const address = `198.18.${entry}.1`
  const peerKey = `0x${entry.toString(16).padStart(8, '0')}`
  return {
    entry,
    peerKey,
    owner: `${entry}`,
    address,
    addresses: [],
    dnsPort: 53,
    httpPort: 80,
    overlayPort: 4001,
    isLongServing: true,
    ...changes,
  }
}

const range = (first: number, last: number, changes: Partial<Candidate> = {}): Candidate[] =>
  Array.from({ length: last - first + 1 }, (_, i) => edge(first + i, changes))

const chosen = (edges: Candidate[], delegated: number[] = []): number[] =>
  chooseNameServers(edges.toReversed(), ({ entry }) => delegated.includes(entry)).map(({ entry }) => entry)

const young = { isLongServing: false }

test('the six oldest edges of different owners and networks are chosen', () => {
  const edges = [edge(1), edge(2, { owner: '1' }), edge(3, { address: '198.18.1.2' }), ...range(4, 20)]
  assert.deepEqual(chosen(edges), [1, 4, 5, 6, 7, 8])
  assert.deepEqual(chosen(edges, [2, 19, 20]), [1, 4, 5, 6, 7, 8])
})

test('new entries get a place only while fewer than three others work', () => {
  const flood = range(10, 200, young)
  assert.deepEqual(chosen([...range(1, 3, { owner: 'founder' }), ...flood]), [1, 2, 3])
  assert.deepEqual(chosen([...range(1, 3, { ...young, owner: 'founder' }), ...flood], [1, 2, 3]), [1, 2, 3])
  assert.deepEqual(chosen([...range(1, 2), ...flood]), [1, 2, 10])
})

test('one owner gives a set on the first day, and working name servers stay', () => {
  assert.deepEqual(chosen(range(1, 2, { ...young, owner: 'founder' })), [1, 2])
  assert.deepEqual(chosen([...range(1, 4, { ...young, owner: 'founder' }), edge(5, young)]), [1, 2, 5])
  assert.deepEqual(chosen(range(1, 8, young), [4, 5, 6, 7]), [4, 5, 6, 7])
})

test('a later entry gets neither the host name nor the address of an earlier one', () => {
  const copies = [edge(2, { peerKey: `${edge(1).peerKey}ff` }), edge(3, { address: edge(1).address })]
  assert.deepEqual(chosen([edge(1), ...copies]), [1])
})
