import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CatchUp } from './catch-up.ts'

function edgeAmong(others: string, sequencer: string): CatchUp {
  const peers = [...others].map(peerKey => ({ peerKey, address: peerKey, httpPort: 80 }))
  return new CatchUp(() => ({ others: peers, sequencer }))
}
const keys = (peers: readonly { peerKey: string }[]): string => peers.map(({ peerKey }) => peerKey).join('')

test('a witness waits for the sequencer and for any one other witness', () => {
  for (const [others, heard, awaited] of [
    ['a', '', 'a'],
    ['a', 'a', ''],
    ['abc', 'b', 'a'],
    ['abc', 'a', 'bc'],
    ['abc', 'ac', ''],
  ] as const) {
    const edge = edgeAmong(others, 'a')
    for (const key of heard) edge.hear(key)
    assert.equal(keys(edge.awaitedToConfirm()), awaited)
  }
})

test('a sequencer waits for all edges again when time has passed without it, but not after a slow message', () => {
  assert.equal(keys(edgeAmong('', 'a').awaitedToSeal()), '')
  const edge = edgeAmong('bc', 'a')
  for (const key of 'bc') edge.hear(key)
  for (const offsetMs of [0, -60_000, 0, 3000]) edge.noteClock('b', offsetMs)
  assert.equal(keys(edge.awaitedToSeal()), '')
  edge.noteClock('b', 60_000)
  edge.hear('b')
  edge.noteClock('b', 60_000)
  assert.equal(keys(edge.awaitedToSeal()), 'c')
})
