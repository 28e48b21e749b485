import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { peerIdOf } from '../peer-id.ts'
import type { SpaceName } from './key-spaces.ts'
import { PartitionStore } from './partition-store.ts'
import { encodeRecord, type SignedRecord } from './record.ts'
import { createMemoryStore, type RecordStore } from './row-store.ts'

const now = 1_000_000
/** The bytes charged for a record with `filler` bytes, including 500 for its entry. */
const chargeOf = (record: SignedRecord): number => encodeRecord(record).length + 500

/**
 * Does not check signatures. The publishers in `proved` are known to the chain; names state block and owner.
 */
const proved = new Set<string>()
function attributionOf(record: SignedRecord) {
  const [height, owner] = Buffer.from(record.value).toString().split(' ')
  if (record.key.startsWith('name/')) return { proofHeight: Number(height), owner: owner! }
  return { proofHeight: proved.has(record.publisher) ? 1 : 0, owner: record.publisher }
}

const peer = (number: number): string => {
  const key = new Uint8Array(32)
  new DataView(key.buffer).setUint32(0, number)
  return peerIdOf(key)
}
function record(key: string, by = 1, changes: Partial<SignedRecord> & { text?: string } = {}): SignedRecord {
  const { text = 'x'.repeat(40), ...others } = changes
  const signature = new Uint8Array(64)
  const value = Buffer.from(text)
  return { key, value, publisher: peer(by), sequence: 1, expiresAt: now + 1000, signature, ...others }
}

/** Returns the bits of a key such as `offer/0110`, and the characters of other keys. */
function gridKeyOf(key: string): string {
  const rest = key.slice(key.indexOf('/') + 1)
  if (/^[01]+$/.test(rest)) return rest
  return [...Buffer.from(key)]
    .map(byte => byte.toString(2).padStart(8, '0'))
    .join('')
    .slice(0, 128)
}

function partitionOf(bytesMax = 1_000_000, store: RecordStore = createMemoryStore()): PartitionStore {
  return new PartitionStore({ bytesMax, attributionOf, gridKeyOf, store }, now)
}

const puts: [what: string, first: SignedRecord, second: SignedRecord, outcome: string, left: number][] = [
  ['the same record twice', record('offer/1'), record('offer/1'), 'known', 1],
  ['a newer record', record('offer/1'), record('offer/1', 1, { sequence: 2 }), 'stored', 1],
  ['an older record', record('offer/1', 1, { sequence: 2 }), record('offer/1'), 'stale', 1],
  ['a record of another publisher', record('offer/1'), record('offer/1', 2), 'stored', 2],
  ['an expired record', record('offer/1'), record('offer/1', 2, { expiresAt: now }), 'refused', 1],
  ['a key outside all key spaces', record('offer/1'), record('else/1'), 'refused', 1],
  ['a name with a later block from another publisher', name('a', 5), name('a', 6, 2), 'stored', 1],
  ['a name with an earlier block', name('a', 6), name('a', 5, 2), 'stale', 1],
  ['a name renewed by another publisher', name('a', 5), name('a', 5, 2, now + 2000), 'stored', 1],
]
for (const [what, first, second, outcome, left] of puts)
  test(`put of ${what}: ${outcome}`, () => {
    const partition = partitionOf()
    assert.equal(partition.put(first, now), 'stored')
    assert.equal(partition.put(second, now), outcome)
    assert.equal(partition.get(first.key, now).length, left)
    const kept = outcome === 'stored' ? second : first
    assert.ok(partition.get(first.key, now).some(({ publisher }) => publisher === kept.publisher))
  })

function name(label: string, block: number, by = 1, expiresAt = now + 1000, owner = 'someone'): SignedRecord {
  return record(`name/inxt/${label}`, by, { expiresAt, text: `${block} ${owner}`.padEnd(200) })
}

test('range, count and keepOnly agree with a sorted list', async () => {
  const bits = fc.string({ unit: fc.constantFrom('0', '1'), minLength: 1, maxLength: 9 })
  const prefix = fc.string({ unit: fc.constantFrom('0', '1'), maxLength: 4 })
  await fc.assert(
    fc.property(
      fc.uniqueArray(bits, { maxLength: 40 }),
      prefix,
      bits,
      fc.nat(20),
      (keys, path, to, countMax) => {
        const partition = partitionOf()
        for (const key of keys) partition.put(record(`offer/${key}`), now)
        const texts = (records: SignedRecord[]): string[] => records.map(({ key }) => key.slice(6))
        const sorted = [...keys].sort()
        const within = sorted.filter(key => key >= path && key < to)
        assert.deepEqual(texts(partition.range(path, to, 99, now)), within)
        assert.deepEqual(texts(partition.range(path, to, countMax, now)), within.slice(0, countMax))
        assert.deepEqual(
          texts(partition.range(path, undefined, 99, now)),
          sorted.filter(key => key >= path),
        )
        const below = sorted.filter(key => key.startsWith(path))
        assert.equal(partition.count(path), below.length)
        partition.keepOnly(path)
        assert.deepEqual(texts(partition.range('', undefined, 99, now)), below)
      },
    ),
    { numRuns: 200, seed: 1 },
  )
})

test('does not return expired records, and removes them in a sweep', () => {
  const partition = partitionOf()
  partition.put(record('offer/1', 1, { expiresAt: now + 10 }), now)
  partition.put(record('offer/10', 1), now)
  assert.deepEqual(
    [partition.get('offer/1', now + 10).length, partition.range('', undefined, 9, now + 10).length],
    [0, 1],
  )
  assert.equal(
    partition.put(record('offer/1', 1, { sequence: 0 }), now + 10),
    'stored',
    'as if it had been removed',
  )
  assert.equal(partition.sweep(now + 1000), 2)
  assert.deepEqual([partition.usage().records, partition.usage().bytes], [0, 0])
})

test('records expire by the date, whatever the steady clock', () => {
  let date = now
  const partition = new PartitionStore(
    { bytesMax: 1_000_000, attributionOf, gridKeyOf, dateOf: () => date },
    now,
  )
  const { expiresAt } = record('offer/1')
  assert.equal(partition.put(record('offer/1'), now), 'stored')
  date = expiresAt
  assert.deepEqual([partition.get('offer/1', now), partition.range('', undefined, 9, now)], [[], []])
  assert.equal(partition.put(record('offer/0'), now), 'refused')
  date = now
  assert.equal(partition.get('offer/1', expiresAt).length, 1)
  assert.equal(partition.sweep(expiresAt), 0)
  date = expiresAt
  assert.equal(partition.sweep(now), 1)
})

test('a full key accepts only proved records, in place of unproved ones', () => {
  proved.clear()
  const partition = partitionOf()
  for (let by = 1; by <= 64; by++) assert.equal(partition.put(record('holder/bafy', by), now), 'stored')
  assert.equal(partition.put(record('holder/bafy', 65), now), 'refused')
  proved.add(peer(66))
  assert.equal(partition.put(record('holder/bafy', 66), now), 'stored')
  const publishers = partition.get('holder/bafy', now).map(({ publisher }) => publisher)
  assert.ok(publishers.length === 64 && publishers.includes(peer(66)))
})

test('in a full store a flood displaces only its own records, however many keys it uses', () => {
  proved.clear()
  const size = chargeOf(record('holder/a00'))
  const partition = partitionOf(100 * size)
  for (let i = 10; i < 40; i++) partition.put(record(`holder/a${i}`, i), now)
  for (let i = 1000; i < 3000; i++)
    partition.put(record(`holder/b${i}`.slice(0, 10), 1, { text: 'x'.repeat(36) }), now)
  assert.ok(partition.usage().bytes <= partition.usage().bytesMax)
  for (let i = 10; i < 40; i++) assert.equal(partition.get(`holder/a${i}`, now).length, 1)
  assert.equal(partition.put(record('holder/c00', 2), now), 'stored', 'it is evicted for a new publisher')
})

test('a flood in one key space uses free room only, and is evicted when others need it', () => {
  proved.clear()
  const size = chargeOf(record('holder/a0000'))
  const partition = partitionOf(100 * size)
  for (let i = 1000; i < 1200; i++) partition.put(record(`offer/b${i}`, i), now)
  const before = partition.usage().spaceBytes.offer
  assert.ok(before > 95 * size)
  for (let i = 1000; i < 1030; i++) assert.equal(partition.put(record(`holder/a${i}`, i), now), 'stored')
  assert.ok(partition.usage().spaceBytes.holder >= 30 * size && partition.usage().spaceBytes.offer < before)
})

test('a flood from many identities in all key spaces displaces no proved record', () => {
  proved.clear()
  for (let by = 1; by <= 5; by++) proved.add(peer(by))
  const partition = partitionOf(200 * chargeOf(name('a10', 1)))
  const kept = [
    ...Array.from({ length: 60 }, (_, i) => name(`a${i + 10}`, 1, 9, now + 1000, `owner${i % 7}`)),
    ...Array.from({ length: 40 }, (_, i) => record(`holder/a${i + 10}`, (i % 5) + 1)),
  ]
  for (const item of kept) assert.equal(partition.put(item, now), 'stored')
  const flood: SpaceName[] = ['holder', 'offer', 'peer', 'service', 'trust']
  for (let i = 0; i < 3000; i++)
    partition.put(record(`${flood[i % flood.length]!}/z${i}`, 1000 + i, { text: 'x'.repeat(i % 60) }), now)
  assert.ok(partition.usage().bytes > 0.95 * partition.usage().bytesMax, 'the store is full')
  for (const item of kept) assert.equal(partition.get(item.key, now).length, 1, item.key)
  assert.equal(partition.put(name('new', 1), now), 'stored', 'a proved record is still stored')
})

test('proved names are only evicted for proved names, from the largest owner', () => {
  proved.clear()
  proved.add(peer(1))
  const size = chargeOf(name('a100', 1))
  const partition = partitionOf(100 * size)
  for (let i = 100; i < 110; i++) partition.put(name(`a${i}`, 1, 1, now + 1000, 'modest'), now)
  for (let i = 100; i < 300; i++) partition.put(name(`b${i}`, 1, 1, now + 1000, 'greedy'), now)
  assert.ok(partition.usage().spaceBytes.name <= 50 * size, 'names stay within their share')
  for (let i = 100; i < 110; i++) assert.equal(partition.get(`name/inxt/a${i}`, now).length, 1)
  const names = partition.usage().spaceBytes.name
  for (let i = 1000; i < 2000; i++) partition.put(record(`holder/a${i}`, 1), now)
  assert.equal(partition.usage().spaceBytes.name, names)
  assert.equal(partition.put(name('c100', 1, 1, now + 1000, 'new'), now), 'stored')
  assert.deepEqual(
    ['b100', 'b101'].map(label => partition.get(`name/inxt/${label}`, now).length),
    [0, 1],
    'in place of the oldest record of the largest owner',
  )
})

test('changes nothing while the disk is full, and continues when there is room again', () => {
  proved.clear()
  const store = createMemoryStore()
  let isFull = false
  const partition = partitionOf(10 * chargeOf(record('offer/1')), {
    ...store,
    write: row => !isFull && store.write(row),
  })
  for (let i = 0; i < 8; i++) partition.put(record(`offer/1${'0'.repeat(i)}`, 1), now)
  const before = partition.usage()
  isFull = true
  assert.equal(partition.put(record('offer/1', 1, { sequence: 2 }), now), 'refused')
  assert.equal(partition.put(record('holder/big', 2, { text: 'x'.repeat(2000) }), now), 'refused')
  assert.deepEqual(partition.usage(), before)
  assert.equal(partition.get('offer/1', now)[0]!.sequence, 1)
  isFull = false
  assert.equal(partition.put(record('offer/1', 1, { sequence: 2 }), now), 'stored')
})

test('a reopened store has its records except expired ones, within a lowered limit', () => {
  proved.clear()
  const store = createMemoryStore()
  const first = partitionOf(1_000_000, store)
  for (let i = 10; i < 30; i++) first.put(record(`offer/1${i.toString(2)}`, i), now)
  first.put(record('offer/0', 9, { expiresAt: now + 1 }), now)
  const all = first.range('', undefined, 99, now)
  const again = new PartitionStore({ bytesMax: 1_000_000, attributionOf, gridKeyOf, store }, now + 1)
  assert.deepEqual(
    again.range('', undefined, 99, now),
    all.filter(({ key }) => key !== 'offer/0'),
  )
  const half = partitionOf(10 * chargeOf(record('offer/110000')), store)
  assert.ok(half.usage().records >= 9 && half.usage().bytes <= half.usage().bytesMax)
  half.sweep(now)
  assert.equal([...store.load()].length, half.usage().records)
})
