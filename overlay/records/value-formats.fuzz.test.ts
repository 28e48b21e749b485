import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { isFault } from '../../base/fault.ts'
import { peerIdOf } from '../peer-id.ts'
import {
  auditBytes,
  coordinateBytesMax,
  decodeAddress,
  decodeCertificate,
  decodePeer,
  decodeProvider,
  decodeReport,
  encodeAddress,
  encodeCertificate,
  encodePeer,
  encodeProvider,
  encodeReport,
} from './value-formats.ts'

const plain = { noNullPrototype: true } as const
const provider = fc.record(
  {
    provider: fc.uint8Array({ minLength: 32, maxLength: 32 }).map(peerIdOf),
    isComplete: fc.boolean(),
    coordinate: fc.uint8Array({ maxLength: coordinateBytesMax }),
  },
  plain,
)
const address = fc.record({ host: fc.ipV4(), port: fc.integer({ min: 1, max: 65535 }) }, plain)
const word = (minLength: number, maxLength: number) =>
  fc.stringMatching(new RegExp(`^[\\w-]{${minLength},${maxLength}}$`))
const certificate = fc.oneof(
  fc.constant(''),
  fc.tuple(word(1, 128), word(43, 43)).map(words => words.join('.')),
)
const peerValue = fc
  .tuple(address, fc.constantFrom(undefined, 'DE', 'AT'))
  .map(([address, country]) => ({ ...address, ...(country && { country }) }))
const level = fc.nat(15).map(exponent => 2 ** exponent - 1)
const audit = fc.record(
  {
    kind: fc.constantFrom('commitment', 'wrong', 'right'),
    bytes: fc.uint8Array({ minLength: auditBytes, maxLength: auditBytes }),
  },
  plain,
)
const report = fc.record(
  { verified: level, unanswered: level, wrong: fc.nat(3), audit },
  { ...plain, requiredKeys: ['verified', 'unanswered', 'wrong'] },
)

// biome-ignore lint/suspicious/noExplicitAny: each row has a type of its own
const codecs: [string, fc.Arbitrary<any>, (value: any) => Uint8Array, (bytes: Uint8Array) => unknown][] = [
  ['provider', provider, encodeProvider, decodeProvider],
  ['address', address, encodeAddress, decodeAddress],
  ['peer', peerValue, encodePeer, decodePeer],
  ['certificate', certificate, encodeCertificate, decodeCertificate],
  ['report', report, encodeReport, decodeReport],
]

for (const [what, values, encode, decode] of codecs) {
  test(`${what}: decoding an encoded value returns it unchanged`, async () => {
    await fc.assert(
      fc.property(values, value => assert.deepEqual(decode(encode(value)), value)),
      { numRuns: 200, seed: 1 },
    )
  })
  test(`${what}: accepted bytes are the only encoding of their value, and other bytes throw a Fault`, async () => {
    const bytes = fc.tuple(fc.constantFrom(0, 1, 1, 1, 2), fc.uint8Array({ maxLength: 90 }))
    await fc.assert(
      fc.property(
        fc.oneof(
          bytes,
          fc.tuple(
            fc.constant(1),
            values.map(encode).map(all => all.slice(1)),
          ),
        ),
        pair => {
          const input = Uint8Array.of(pair[0], ...pair[1])
          const withoutUnused = input.map((byte, i) => (what === 'report' && i === 2 ? byte & ~7 : byte))
          try {
            assert.deepEqual(Buffer.from(encode(decode(input))), Buffer.from(withoutUnused))
          } catch (error) {
            if (!isFault(error, 'bytes/malformed')) throw error
          }
        },
      ),
      { numRuns: 500, seed: 2 },
    )
  })
}
