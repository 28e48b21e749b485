import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import { isFault } from '../../base/fault.ts'
import { types } from '../wire/codes.ts'
import { parseName } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { Rrset } from '../zone/rrset.ts'
import { signingKey } from './dnskey.ts'
import {
  type AdmittedEdge,
  addressSets,
  addressTypes,
  type PresignedAddresses,
  presignAddresses,
  presignedFindings,
} from './presigned-addresses.ts'
import {
  decodePresignedAddresses,
  encodePresignedAddresses,
  presignedBytesMax,
} from './presigned-addresses-codec.ts'
import { viewPresignedAddresses } from './presigned-addresses-view.ts'
import { readSignature, verifySignature } from './rrsig.ts'

const zone = parseName('example.com')
const www = parseName('www.example.com')
const key = signingKey(zone, true, 15, new Uint8Array(32).fill(5))
const nowS = 1_800_000_000

/** The third edge has no IPv4 address; the others with an odd number have no IPv6 address. */
const edges: AdmittedEdge[] = Array.from({ length: 6 }, (_, i) => ({
  ...(i !== 2 && { ipv4: Uint8Array.of(192, 0, 2, i) }),
  ...(i % 2 === 0 && { ipv6: Uint8Array.from({ length: 16 }, (_, at) => (at === 15 ? i : 32)) }),
}))
const around = (edge: number): number[] => [edge + 1, edge + 2].map(other => other % edges.length)
const plan = {
  owners: [www, zone],
  edges,
  sets: addressSets(edges.length, around),
  serial: 7,
  ttlS: 30,
  key,
  validity: { inceptionAtS: nowS - 3600, expirationAtS: nowS + 86_400 },
}
const presigned = presignAddresses(plan)
const encoded = encodePresignedAddresses(presigned)

describe('presigned addresses', () => {
  test('signs each edge alone, and with one and two of those near it', () => {
    const sets = addressSets(6, around).map(set => set.join(''))
    assert.deepEqual(
      sets.toSorted(),
      [
        '0',
        '01',
        '012',
        '015',
        '02',
        '045',
        '05',
        '04',
        '1',
        '12',
        '123',
        '13',
        '15',
        '2',
        '23',
        '234',
        '24',
        '3',
        '34',
        '345',
        '35',
        '4',
        '45',
        '5',
      ].toSorted(),
    )
    const everybody = addressSets(10, () => Array.from({ length: 10 }, (_, i) => i), 9)
    assert.equal(everybody.length, 10 + 45 + 120)
    // The number from the head of presigned-addresses.ts.
    assert(addressSets(100, edge => [1, 2, 3, 4].map(by => (edge + by) % 100)).length <= 100 * 11)
  })

  test('every set validates', () => {
    assert.deepEqual(presignedFindings(presigned, [key], nowS), [])
    assert.match(presignedFindings(presigned, [key], nowS + 100_000)[0]!, /expired/)
    assert.equal(presignedFindings(presigned, [], nowS).length, 1)
    const forged = { ...presigned, ttlS: 31 }
    assert.match(presignedFindings(forged, [key], nowS)[0]!, /invalid/)
  })

  const last = (set: Rrset | undefined): number[] | undefined =>
    set?.data.map(data => dataOctets(data).at(-1)!)
  const v4 = (...numbers: number[]): Uint8Array[] => numbers.map(i => Uint8Array.of(192, 0, 2, i))

  test('an edge chooses as many of the best as were signed together', () => {
    const chooser = viewPresignedAddresses(encoded)
    const rows: [ranked: Uint8Array[], chosen: number[]][] = [
      [v4(3, 4, 5), [3, 4, 5]],
      [v4(5, 3, 4, 1), [3, 4, 5]],
      [v4(3, 5, 0), [3, 5]],
      [v4(0, 3, 1), [0, 1]],
      [v4(3), [3]],
      [v4(0, 3), [0]],
      // An edge that was not admitted is never named. If only such edges are requested, an admitted one is returned.
      [v4(99, 4), [4]],
      [v4(99), [0]],
      [[], [0]],
    ]
    for (const [ranked, chosen] of rows) {
      const set = chooser.choose(www, types.A, ranked)!
      assert.deepEqual(last(set), chosen)
      assert.equal(verifySignature(set, set.signatures[0]!, key, nowS), 'valid')
      assert.equal(chooser.choose(www, types.A, ranked), set)
    }
    assert.deepEqual(last(chooser.choose(zone, types.AAAA, [])), [0])
    assert.equal(chooser.choose(parseName('other.example.com'), types.A, v4(1)), undefined)
  })

  test('every encoded set is found', () => {
    const chooser = viewPresignedAddresses(encoded)
    for (const type of addressTypes) {
      const { addresses, sets } = presigned.families[type]
      for (const { owner, members, signature } of sets) {
        const ranked = members.map(member => addresses[member]!)
        const [rrsig] = chooser.choose(presigned.owners[owner]!, type, ranked)!.signatures
        assert.deepEqual(readSignature(rrsig!).bytes, signature)
      }
    }
  })

  test('chooses nothing without an address of the type', () => {
    const only = presignAddresses({
      owners: [www],
      edges: [{ ipv4: Uint8Array.of(192, 0, 2, 1) }],
      sets: [[0]],
      serial: 1,
      ttlS: 30,
      key,
      validity: { inceptionAtS: nowS, expirationAtS: nowS + 1 },
    })
    assert.equal(
      viewPresignedAddresses(encodePresignedAddresses(only)).choose(www, types.AAAA, []),
      undefined,
    )
    assert.deepEqual(
      last(viewPresignedAddresses(encodePresignedAddresses(only)).choose(www, types.A, [])),
      [1],
    )
  })
})

describe('codec of presigned addresses', () => {
  const plain = (presigned: PresignedAddresses): string =>
    JSON.stringify(presigned, (_, value) =>
      value instanceof Uint8Array ? Buffer.from(value).toString('hex') : value,
    )

  test('round trip', () => {
    assert.equal(plain(decodePresignedAddresses(encoded)), plain(presigned))
  })

  test('signatures of any length: the format states it', () => {
    for (const [algorithm, secretBytes] of [
      [14, 48],
      [16, 57],
    ] as const) {
      const long = signingKey(zone, true, algorithm, new Uint8Array(secretBytes).fill(5))
      const presigned = presignAddresses({ ...plan, key: long })
      const bytes = encodePresignedAddresses(presigned)
      assert.deepEqual(decodePresignedAddresses(bytes), presigned)
      assert.deepEqual(presignedFindings(presigned, [long], nowS), [])
      const ranked = [edges[1]!.ipv4!, edges[0]!.ipv4!]
      const set = viewPresignedAddresses(bytes).choose(zone, types.A, ranked)!
      assert.equal(verifySignature(set, set.signatures[0]!, long, nowS), 'valid')
      assert.equal(set.data.length, 2)
    }
  })

  test('rejects any other encoding of the same content', () => {
    const [first, second] = presigned.families[types.A].sets
    const swapped = { addresses: presigned.families[types.A].addresses, sets: [second!, first!] }
    const twice = { addresses: presigned.families[types.A].addresses, sets: [first!, first!] }
    const rows: Uint8Array[] = [
      Buffer.concat([encoded, Uint8Array.of(0)]),
      encoded.subarray(0, -1),
      encodePresignedAddresses({ ...presigned, families: { ...presigned.families, [types.A]: swapped } }),
      encodePresignedAddresses({ ...presigned, families: { ...presigned.families, [types.A]: twice } }),
      encodePresignedAddresses({ ...presigned, owners: [www, zone] }),
      encodePresignedAddresses({ ...presigned, owners: [zone, parseName('www.example.org')] }),
      encodePresignedAddresses({ ...presigned, owners: [zone, parseName('WWW.example.com')] }),
      encodePresignedAddresses({ ...presigned, algorithm: 12 }),
    ]
    for (const [i, row] of rows.entries()) {
      assert.throws(
        () => decodePresignedAddresses(row),
        error => isFault(error, 'bytes/malformed'),
        `${i}`,
      )
    }
    assert.throws(
      () => decodePresignedAddresses(new Uint8Array(presignedBytesMax + 1)),
      error => isFault(error, 'bytes/too-large'),
    )
    assert.throws(
      () => encodePresignedAddresses({ ...presigned, owners: new Array(20).fill(www) }),
      error => isFault(error, 'bytes/too-large'),
    )
  })

  test('arbitrary bytes give a Fault, or content with exactly this encoding', async () => {
    const change = fc.record({
      at: fc.nat(encoded.length - 1),
      octets: fc.uint8Array({ minLength: 1, maxLength: 4 }),
    })
    await fc.assert(
      fc.property(
        fc.array(change, { minLength: 1, maxLength: 3 }),
        fc.nat(encoded.length),
        (changes, length) => {
          const bytes = Uint8Array.from(encoded)
          for (const { at, octets } of changes) bytes.set(octets.subarray(0, bytes.length - at), at)
          for (const candidate of [bytes, bytes.subarray(0, length)]) {
            try {
              assert.deepEqual(
                Buffer.from(encodePresignedAddresses(decodePresignedAddresses(candidate))),
                Buffer.from(candidate),
              )
            } catch (error) {
              assert(isFault(error), `${error}`)
            }
          }
        },
      ),
      { seed: 1, numRuns: 500 },
    )
  })
})
