import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { isFault } from '../../base/fault.ts'
import { anyText } from '../../base/text/testing-text.ts'
import {
  cidOf,
  dagPbCodec,
  decodeCid,
  decodeContenthash,
  encodeContenthash,
  formatCid,
  parseCid,
  rawCodec,
} from './cid.ts'

const runs = { seed: 1, numRuns: 500 }

function onlyFaults(decode: () => unknown): void {
  try {
    decode()
  } catch (error) {
    assert.ok(isFault(error), `not a Fault: ${error}`)
  }
}

const cid = fc
  .tuple(fc.constantFrom(rawCodec, dagPbCodec), fc.uint8Array({ maxLength: 40 }))
  .map(([codec, bytes]) => cidOf(codec, bytes))

test('parse and decode throw only Faults', async () => {
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.string(),
        anyText().map(s => `b${s}`),
      ),
      text => {
        onlyFaults(() => parseCid(text))
      },
    ),
    runs,
  )
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 160 }), bytes => {
      onlyFaults(() => decodeCid(bytes))
      onlyFaults(() => decodeContenthash(Uint8Array.from([0xe3, 0x01, ...bytes])))
    }),
    runs,
  )
})

test('a changed byte causes at most a Fault', async () => {
  await fc.assert(
    fc.property(cid, fc.nat(35), fc.nat(255), (good, at, byte) => {
      onlyFaults(() => decodeCid(good.bytes.with(at, byte)))
    }),
    runs,
  )
})

test('every encoding is read back', async () => {
  await fc.assert(
    fc.property(cid, good => {
      assert.equal(formatCid(good), good.toString())
      assert.ok(parseCid(formatCid(good)).equals(good))
      assert.ok(decodeCid(good.bytes).equals(good))
      assert.ok(decodeContenthash(encodeContenthash(good)).equals(good))
    }),
    runs,
  )
})
