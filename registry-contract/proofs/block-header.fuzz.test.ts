import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { equalBytes } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { encodeHeader, readHeader } from './block-header.ts'
import { decodeProof } from './proof-codec.ts'
import { fixtureHash, proofFixture } from './testing-proofs.ts'

const { header } = decodeProof(proofFixture('mysite').bytes)

function read(bytes: Uint8Array): ReturnType<typeof readHeader> | undefined {
  try {
    return readHeader(bytes)
  } catch (error) {
    assert(isFault(error), String(error))
    return undefined
  }
}

test('any bytes, changes and deep nesting are read as a header or cause a Fault', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 700 }), bytes => void read(bytes)),
    { numRuns: 300, seed: 7 },
  )
  await fc.assert(
    fc.property(fc.nat(header.length - 1), fc.integer({ min: 1, max: 255 }), (at, mask) => {
      const bytes = header.slice()
      bytes[at]! ^= mask
      assert.notEqual(read(bytes)?.hash, fixtureHash)
    }),
    { numRuns: 500, seed: 7 },
  )
  assert.equal(read(new Uint8Array(2000).fill(0xc1)), undefined)
})

test('any JSON causes a Fault or is encoded to bytes with the same fields', async () => {
  const quantity = fc.bigInt({ min: 0n, max: (1n << 48n) - 1n }).map(n => `0x${n.toString(16)}`)
  const data = (bytes: number) =>
    fc.uint8Array({ minLength: bytes, maxLength: bytes }).map(b => `0x${Buffer.from(b).toString('hex')}`)
  const hash = data(32)
  const block = fc.record({
    parentHash: hash,
    sha3Uncles: hash,
    miner: data(20),
    stateRoot: hash,
    transactionsRoot: hash,
    receiptsRoot: hash,
    logsBloom: data(256),
    difficulty: quantity,
    number: quantity,
    gasLimit: quantity,
    gasUsed: quantity,
    timestamp: quantity,
    extraData: data(9),
    mixHash: hash,
    nonce: data(8),
    baseFeePerGas: fc.option(quantity),
  })
  await fc.assert(
    fc.property(block, given => {
      const bytes = encodeHeader(given)
      const header = readHeader(bytes)
      assert.deepEqual([header.stateRoot, header.number], [given.stateRoot, Number(given.number)])
      assert(equalBytes(bytes, encodeHeader(given)))
    }),
    { numRuns: 100, seed: 7 },
  )
  await fc.assert(
    fc.property(fc.jsonValue(), value => {
      try {
        encodeHeader(value)
      } catch (error) {
        assert(isFault(error), String(error))
      }
    }),
    { numRuns: 200, seed: 7 },
  )
})
