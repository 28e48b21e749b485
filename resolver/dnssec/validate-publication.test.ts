import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import { seededRandom } from '../../base/random.ts'
import { parseName } from '../wire/name.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { openZone, type PackedZone } from '../zone/binary-zone.ts'
import { masterText, readZone } from '../zone/parse-zone-file.ts'
import { signingKey } from './dnskey.ts'
import { createZoneValidator } from './io/validation-workers.ts'
import { presignAddresses } from './presigned-addresses.ts'
import { encodePresignedAddresses } from './presigned-addresses-codec.ts'
import { recordsOf } from './rrsig.ts'
import { defaultPlan, signZone } from './sign-zone.ts'
import { type PublishedFiles, type ValidationResult, validatePublication } from './validate-publication.ts'

const apex = parseName('example.com')
const key = signingKey(apex, true, 15, new Uint8Array(32).fill(7))
const nowS = 1_800_000_000
/** 1 kB of text, for a 64 kB zone with few signatures. */
const long = Array.from({ length: 5 }, () => `"${'long '.repeat(45)}"`).join(' ')
const names = Array.from({ length: 60 }, (_, i) => `n${i} TXT ${long}`)
const text = ['$TTL 300', '@ SOA ns h 5 7200 3600 1209600 300', ' NS ns', 'ns A 192.0.2.1', ...names].join(
  '\n',
)
const use = { key, isPublished: true, signsKeys: true, signsZone: true, isWanted: true }

function signed(source = text): Buffer {
  const { records } = readZone(source, apex)
  const sets = signZone(records, { ...defaultPlan, apex, keys: [use] }, nowS, seededRandom(1))
  return Buffer.from(masterText(sets.flatMap(set => recordsOf(set, 1))), 'latin1')
}

function places(serial = 5, lifeS = 86_400): Uint8Array {
  const validity = { inceptionAtS: nowS - 3600, expirationAtS: nowS + lifeS }
  const edges = [{ ipv4: Uint8Array.of(192, 0, 2, 1) }, { ipv4: Uint8Array.of(192, 0, 2, 2) }]
  const jitter = { withinS: 600, random: seededRandom(2) }
  const sets = [[0], [1], [0, 1]]
  return encodePresignedAddresses(
    presignAddresses({ owners: [apex], edges, sets, serial, ttlS: 30, key, validity, jitter }),
  )
}

const zone = signed()
const recordsIn = (packed: PackedZone): ResourceRecord[] =>
  [...openZone(packed).sets!()].flatMap(set => recordsOf(set, 1))
const linesOf = (text: string): string[] => text.split('\n').sort()
const refusalOf = (result: ValidationResult): string => ('refusal' in result ? result.refusal : 'none')

describe('validating a publication', () => {
  test('the result contains the zone with every record', () => {
    const result = validatePublication({ zone, addresses: places() }, nowS)
    assert('zone' in result, JSON.stringify(result))
    const { serial, isSigned, packed, records } = result.zone
    assert.deepEqual([serial, isSigned], [5, true])
    const back = recordsIn(packed)
    assert.equal(back.length, records)
    assert.deepEqual(linesOf(masterText(back)), linesOf(zone.toString('latin1')))
  })
  test('a worker thread returns the same result', async () => {
    const validate = createZoneValidator(new AbortController().signal)
    const files = { zone, addresses: undefined }
    const [one, other] = await Promise.all([
      validate(files, nowS),
      validate({ ...files, zone: zone.subarray(1) }, nowS),
    ])
    assert('zone' in one && 'refusal' in other)
    assert.deepEqual(linesOf(masterText(recordsIn(one.zone.packed))), linesOf(zone.toString('latin1')))
    // The zone is passed as shared memory, so its size does not matter.
    assert.equal(one.zone.packed.octets.buffer instanceof SharedArrayBuffer, true)
    assert.ok(one.zone.spans.length <= 4)
  })
  test('slow zones use a separate queue, and too slow ones are refused', async () => {
    const files = { zone, addresses: undefined }
    const slowly = createZoneValidator(new AbortController().signal, {
      quickMs: 1,
      slowMs: 60_000,
      slowMax: 1,
    })
    const events: string[] = []
    const choice = { isSlow: false, onSlow: () => events.push('slow') }
    // The second one finds the slow queue full.
    const results = await Promise.all([slowly(files, nowS, choice), slowly(files, nowS, choice)])
    assert.deepEqual(results.map(refusalOf), ['none', 'too slow'])
    assert.deepEqual(events, ['slow'])
    const never = createZoneValidator(new AbortController().signal, {
      quickMs: 60_000,
      slowMs: 1,
      slowMax: 1,
    })
    const [slow, quick] = await Promise.all([
      never(files, nowS, { ...choice, isSlow: true }),
      never(files, nowS),
    ])
    assert.deepEqual([refusalOf(slow), refusalOf(quick)], ['too slow', 'none'])
  })
  const forged = Buffer.from(zone.toString('latin1').replace('192.0.2.1', '192.0.2.9'), 'latin1')
  const rows: [what: string, files: PublishedFiles, atS: number, refusal: string][] = [
    [
      'no signatures at all',
      { zone: Buffer.from(`example.com. ${text.slice(11).replace('@', '')}`), addresses: undefined },
      nowS,
      'none',
    ],
    ['a changed address', { zone: forged, addresses: undefined }, nowS, 'broken'],
    ['a truncated file', { zone: zone.subarray(0, zone.length / 2), addresses: undefined }, nowS, 'broken'],
    ['not a zone', { zone: Buffer.from('<html>'), addresses: undefined }, nowS, 'broken'],
    ['addresses of another version', { zone, addresses: places(6) }, nowS, 'broken'],
    ['malformed addresses', { zone, addresses: new Uint8Array(9) }, nowS, 'broken'],
    ['expired signatures', { zone, addresses: undefined }, nowS + 15 * 86_400, 'expired'],
    ['expired addresses', { zone, addresses: places(5, 60) }, nowS + 61, 'expired'],
    ['signatures that begin in the future', { zone, addresses: undefined }, nowS - 86_400, 'early'],
  ]
  for (const [what, files, atS, refusal] of rows) {
    test(what, () => assert.equal(refusalOf(validatePublication(files, atS)), refusal))
  }
  test('changed octets give a result and never an exception', async () => {
    const short = signed(`${text.split('\n').slice(0, 4).join('\n')}\nn TXT "a"`)
    const bundle = places()
    await fc.assert(
      fc.property(fc.nat(), fc.nat({ max: 255 }), fc.boolean(), (at, octet, inZone) => {
        const [file, other] = [Buffer.from(short), Buffer.from(bundle)]
        const chosen = inZone ? file : other
        chosen[at % chosen.length] = octet
        validatePublication({ zone: file, addresses: other }, nowS)
      }),
      { seed: 1, numRuns: 100 },
    )
  })
})
