import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toHex } from '../base/bytes.ts'
import { peerIdOf } from '../overlay/peer-id.ts'
import { encodeProvider } from '../overlay/records/value-formats.ts'
import { completeProviders, liveEdges, nearestFirst, nearestStable } from './live-edges.ts'

const key = (byte: number): Uint8Array => new Uint8Array(32).fill(byte)
const entry = (byte: number) => ({
  peerKey: `0x${toHex(key(byte))}`,
  owner: '0x0',
  operatorKey: '0x0',
  address: `127.0.1.${byte}`,
  ipv6: '',
  dnsPort: 53,
  httpPort: 80,
  httpsPort: 0,
  overlayPort: 4001,
  stakeWei: 0n,
  withdrawableAt: 0,
})
const member = (byte: number, port = 4001) => ({ id: peerIdOf(key(byte)), host: `127.0.1.${byte}`, port })

test('an edge serves if it is registered, alive and gossips from its registered address', () => {
  const registered = [entry(1), entry(2), entry(3), entry(4)]
  const live = [member(1), member(3, 4002), { ...member(4), host: '127.0.1.9' }, member(5)]
  assert.deepEqual(
    liveEdges(registered, live).map(({ address }) => address),
    ['127.0.1.1'],
  )
  assert.deepEqual(liveEdges([], live), [])
})

test('an edge that is still fetching a site is not a provider yet', () => {
  const edges = [1, 2, 3].map(byte => ({ ...entry(byte), peer: member(byte).id }))
  const record = (byte: number, isComplete: boolean) => {
    const publisher = member(byte).id
    return { publisher, value: encodeProvider({ provider: publisher, isComplete }) }
  }
  const records = [record(1, true), record(2, false), record(4, true)]
  assert.deepEqual(
    completeProviders(edges, records).map(({ address }) => address),
    ['127.0.1.1'],
  )
  assert.deepEqual(completeProviders(edges, []), [])
})

test('nearest edges come first, and edges with a similar round trip alternate', () => {
  const rtts = [80, 1, 300, 2, undefined]
  const ordered = (turn: number, countMax: number) =>
    nearestFirst([0, 1, 2, 3, 4], i => rtts[i], turn, countMax)
  assert.deepEqual(ordered(0, 9), [1, 3, 0, 2, 4])
  assert.deepEqual(ordered(1, 9), [3, 1, 0, 2, 4])
  assert.deepEqual(ordered(1, 2), [3, 1])
})

test('an edge in use stays among similarly near ones, and is replaced by a much nearer one', () => {
  const kept = new Set<number>()
  const keep = (rtts: readonly (number | undefined)[]): number[] => {
    const near = nearestStable(
      [...rtts.keys()],
      i => rtts[i],
      i => kept.has(i),
      2,
    )
    kept.clear()
    for (const i of near) kept.add(i)
    return near.sort()
  }
  assert.deepEqual(keep([undefined, 12, 11, 10]), [2, 3])
  for (let turn = 0; turn < 9; turn++) assert.deepEqual(keep([10, 9 + (turn % 3), 12, 11]), [2, 3])
  assert.deepEqual(keep([7, 9, 12, 11]), [0, 3])
  assert.deepEqual(keep([undefined]), [0])
})
