import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fromHex } from '../../base/bytes.ts'
import { peerIdOf } from '../../overlay/peer-id.ts'
import { encodeEvent } from '../../registry-contract/names/decode-events.ts'
import type { Header, MinedLog } from '../../registry-contract/sync/parse-answers.ts'
import { readDraw, seedBlockAt } from './read-draw.ts'

test('the seed changes once in 7,200 blocks, when its block is final', () => {
  assert.deepEqual([0, 7295, 7296, 14_495, 14_496].map(seedBlockAt), [0, 0, 7200, 7200, 14_400])
})

test('an edge that registered when the seed was known does not take part', async () => {
  const keys = ['11', '22', '33'].map(byte => `0x${byte.repeat(32)}`)
  const registeredIn = [7199, 7200, 8000]
  const registration = (peerKey: string) =>
    encodeEvent({
      event: 'EdgeOwnerSigned',
      peerKey,
      owner: `0x${'44'.repeat(20)}`,
      signedAt: 1,
      signature: `0x${'55'.repeat(64)}`,
      sequence: 1,
    }) as MinedLog
  const chain = {
    block: async (number: number | 'latest') => ({ hash: `hash of ${number}` }) as Header,
    logsBetween: async (from: number, to: number) =>
      keys.filter((_, i) => registeredIn[i]! >= from && registeredIn[i]! <= to).map(registration),
  }
  assert.deepEqual(await readDraw(chain, '0x', 8000, keys), {
    seed: 'hash of 7200',
    entrants: new Set([peerIdOf(fromHex(keys[0]!)!)]),
  })
})
