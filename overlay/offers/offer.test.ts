import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { gridKeyOf } from '../pgrid/key.ts'
import { pathBitsMax } from '../pgrid/path.ts'
import { violationOf } from '../records/key-spaces.ts'
import type { SignedRecord } from '../records/record.ts'
import {
  decodeOffer,
  decodeOfferSummary,
  encodeOffer,
  encodeOfferSummary,
  leastLevels,
  offerKey,
  summaryKey,
} from './offer.ts'
import { rangesFrom } from './z-order.ts'

const earlier = { processors: 1.5, memoryBytes: 2 ** 30, cpuHourInxt: 0.05, gbMonthInxt: 0 }
const place = { diskBytes: 2 ** 30, bytesPerS: 12_500_000, architecture: 'amd64', country: 'DE' }
const offer = { ...earlier, ...place }
const [own, other] = [`12D3KooW${'a'.repeat(44)}`, `12D3KooW${'b'.repeat(44)}`]

test('an offer has one encoding, and others are malformed', () => {
  const key = offerKey(offer, own)
  assert.deepEqual(decodeOffer(encodeOffer(offer), key), offer)
  // As commit 0013560 stored it.
  const text = '{"processors":1.5,"memoryBytes":1073741824,"cpuHourInxt":0.05,"gbMonthInxt":0}'
  assert.deepEqual(decodeOfferSummary(Uint8Array.from([1, ...utf8(text)])), earlier)
  assert.deepEqual(encodeOfferSummary(offer), Uint8Array.from([1, ...utf8(text)]))
  const texts = [
    '',
    '{}',
    'null',
    '{"processors":1.50,"memoryBytes":1,"cpuHourInxt":0,"gbMonthInxt":0}',
    text.replace('1.5', '-1'),
    text.replace('1.5', '"1"'),
  ]
  const malformed = (error: unknown): boolean => isFault(error, 'bytes/malformed')
  for (const one of texts) {
    assert.throws(() => decodeOfferSummary(Uint8Array.from([1, ...utf8(one)])), malformed, one)
    assert.throws(() => decodeOffer(Uint8Array.from([2, ...utf8(one)]), key), malformed, one)
  }
  assert.throws(() => decodeOffer(new Uint8Array(0), key), malformed)
})

test('a machine offers itself only, at the place of its size', () => {
  const keys = [
    [offerKey(offer, own), encodeOffer(offer)],
    [summaryKey(own), encodeOfferSummary(offer)],
  ] as const
  for (const [key, value] of keys) {
    const record = { key, value, publisher: own } as SignedRecord
    assert.equal(violationOf('offer', record), undefined)
    assert.equal(violationOf('offer', { ...record, publisher: other }), 'not-its-own')
    assert.equal(violationOf('offer', { ...record, value: utf8('x') }), 'malformed')
  }
  const larger = { ...offer, processors: 64 }
  const elsewhere = { key: offerKey(offer, own), value: encodeOffer(larger), publisher: own } as SignedRecord
  assert.equal(violationOf('offer', elsewhere), 'malformed')
})

test('an offer with a field of another type is malformed, and does not throw', () => {
  const key = offerKey(offer, own)
  for (const change of [
    { country: ['DE'] },
    { country: [] },
    { architecture: null },
    { architecture: 386 },
  ]) {
    const value = utf8(`\x02${JSON.stringify({ ...offer, ...change })}`)
    assert.equal(violationOf('offer', { key, value, publisher: own } as SignedRecord), 'malformed')
  }
})

test('a machine that fits is in the ranges that are read', () => {
  const ranges = rangesFrom(
    leastLevels({ processors: 1, memoryBytes: 2 ** 29, bytesPerS: 1e6, priceMaxInxt: 40 }),
    8,
  )
  const isRead = (change: Partial<typeof offer>): boolean => {
    const size = offerKey({ ...offer, ...change }, own).split('/')[3]!
    return ranges.some(({ first, last }) => size >= first && size <= last)
  }
  assert.ok(ranges.length > 1 && ranges.length <= 8)
  assert.ok(isRead({}) && isRead({ processors: 1000, memoryBytes: 2 ** 45, cpuHourInxt: 0 }))
  assert.deepEqual([{ processors: 0.1 }, { memoryBytes: 2 ** 26 }, { bytesPerS: 1000 }].map(isRead), [
    false,
    false,
    false,
  ])
})

test('offers of equal machines are spread over partitions', () => {
  const paths = Array.from({ length: 64 }, (_, i) =>
    gridKeyOf(offerKey(offer, `12D3KooW${'a'.repeat(42)}${i + 10}`)).slice(0, pathBitsMax),
  )
  assert.ok(new Set(paths).size > 40)
})
