import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { isFault } from '../../base/fault.ts'
import { peerIdOf } from '../peer-id.ts'
import type { Accusation } from './accusation.ts'
import {
  coordinateBytesMax,
  decodeFrame,
  encodeFrame,
  type Message,
  membersPerFrameMax,
  stampMax,
} from './frame-format.ts'
import { type Member, statuses, type Update } from './member.ts'

const sign = (): Uint8Array => new Uint8Array(64)
const verify = (): boolean => true

const bytesOf = (length: number) => fc.uint8Array({ minLength: length, maxLength: length })
const id = bytesOf(32)
  .filter(key => key.some(byte => byte !== 0))
  .map(peerIdOf)
const member = (among: readonly Member['status'][]): fc.Arbitrary<Member> =>
  fc.record({
    id,
    host: bytesOf(4).map(bytes => bytes.join('.')),
    port: fc.integer({ min: 1, max: 0xffff }),
    incarnation: fc.integer({ min: 0, max: 0xffff_ffff }),
    status: fc.constantFrom(...among),
    signature: bytesOf(64),
  })
const update: fc.Arbitrary<Update> = fc.oneof(
  member(statuses),
  fc
    .tuple(member(['suspect']), fc.array(fc.nat(0xffff_ffff), { minLength: 1, maxLength: 15 }))
    .map(([accused, accusers]) => ({ ...accused, accusers })),
)
const accusation: fc.Arbitrary<Accusation> = fc.record({
  id,
  accuser: id,
  incarnation: fc.nat(0xffff_ffff),
  signature: bytesOf(64),
})
const frame = {
  sender: member(['alive', 'left']),
  to: fc.record({
    host: bytesOf(4).map(bytes => bytes.join('.')),
    port: fc.integer({ min: 1, max: 0xffff }),
  }),
  stamp: fc.nat(stampMax),
  sequence: fc.integer({ min: 0, max: 0xffff_ffff }),
}
const listed = fc.array(member(statuses), { maxLength: membersPerFrameMax })
const updates = fc.array(update, { maxLength: 3 })
const message: fc.Arbitrary<Message> = fc.oneof(
  fc.record({
    ...frame,
    updates,
    kind: fc.constantFrom('ping' as const, 'ack' as const),
    coordinate: fc.uint8Array({ maxLength: coordinateBytesMax }),
    accusations: fc.array(accusation, { maxLength: 3 }),
  }),
  fc.record({
    ...frame,
    updates,
    kind: fc.constantFrom('ping-req' as const, 'indirect-ack' as const, 'nack' as const),
    target: id,
  }),
  fc
    .record({
      ...frame,
      updates: listed,
      kind: fc.constant('sync' as const),
      after: fc.oneof(id, fc.constant('')),
      extra: fc.nat(11),
    })
    .map(({ extra, ...rest }) => ({
      ...rest,
      room: Math.min(membersPerFrameMax, rest.updates.length + extra),
    })),
  fc.record({ ...frame, updates: listed, kind: fc.constant('synced' as const), more: fc.boolean() }),
)

const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value))

test('decoding an encoded message returns it unchanged', async () => {
  await fc.assert(
    fc.property(message, value => {
      assert.deepEqual(plain(decodeFrame(encodeFrame(value, sign), verify)), plain(value))
    }),
    { numRuns: 300, seed: 1 },
  )
})

test('changed bytes throw a Fault, or are the only encoding of their frame', async () => {
  const changes = fc.array(fc.tuple(fc.nat(1399), fc.nat(255)), { minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(message, changes, fc.nat(1400), (value, list, cut) => {
      const bytes = Uint8Array.from(encodeFrame(value, sign).slice(0, cut < 200 ? undefined : cut))
      for (const [at, byte] of list) if (at < bytes.length) bytes[at] = byte
      try {
        const decoded = decodeFrame(bytes, verify)
        const again = encodeFrame(decoded, () => bytes.slice(-64))
        assert.deepEqual(Buffer.from(again), Buffer.from(bytes))
      } catch (error) {
        if (!isFault(error)) throw error
      }
    }),
    { numRuns: 500, seed: 2 },
  )
})

test('random bytes throw a Fault', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 1500 }), bytes => {
      assert.throws(() => decodeFrame(bytes, verify), isFault)
    }),
    { numRuns: 500, seed: 3 },
  )
})
