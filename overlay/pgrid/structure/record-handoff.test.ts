import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { seededRandom } from '../../../base/random.ts'
import type { SignedRecord } from '../../records/record.ts'
import { testKey } from '../../testing-peers.ts'
import { gridKeyOf } from '../key.ts'
import type { GridKey, Path } from '../path.ts'
import type { Partition, Reference } from '../view.ts'
import { keepNearer, pageOf, RecordHandoff } from './record-handoff.ts'
import { versionIdOf } from './structure-wire.ts'

const publisher = testKey(1).id
const record = (key: string, number: number): SignedRecord => {
  const signature = new Uint8Array(64).fill(number >> 8).fill(number, 1)
  return { key, value: new Uint8Array(8), publisher, sequence: number, expiresAt: 9, signature }
}
const reference = (peer: string, path: Path): Reference => ({
  peer,
  path,
  host: '10.0.0.1',
  port: 1,
  revision: 1,
})
const how = { random: seededRandom(1), timeoutMs: 10 }

/** A plain list; `full` rejects every record. */
function partitionOf(records: SignedRecord[], full = false): Partition & { records: SignedRecord[] } {
  const bitsOf = ({ key }: SignedRecord): GridKey => gridKeyOf(key)
  const partition = {
    records,
    get: (key: string) => partition.records.filter(one => one.key === key),
    put(one: SignedRecord) {
      if (full) return 'refused' as const
      partition.records.push(one)
      return 'stored' as const
    },
    range: (from: GridKey, to: GridKey | undefined, countMax: number) =>
      partition.records
        .filter(one => bitsOf(one) >= from && (to === undefined || bitsOf(one) < to))
        .sort((a, b) => (bitsOf(a) < bitsOf(b) ? -1 : 1))
        .slice(0, countMax),
    count: (prefix: Path) => partition.records.filter(one => bitsOf(one).startsWith(prefix)).length,
    keepOnly(prefix: Path) {
      partition.records = partition.records.filter(one => bitsOf(one).startsWith(prefix))
    },
  }
  return partition
}

describe('record handoff', () => {
  const mine = [record('holder/a', 1), record('name/inxt/b', 2)] // below 01
  const theirs = [record('offer/c', 3), record('peer/d', 4)] // below 1

  test('drops records only after all foreign ones were acknowledged', () => {
    const partition = partitionOf([...mine, ...theirs])
    const handoff = new RecordHandoff(partition)
    assert.ok(handoff.hasForeignRecords('0'))
    assert.equal(
      handoff.next('0', () => [], how, 0),
      undefined,
    )
    assert.equal(partition.records.length, 4, 'there is no receiver')
    const sent = handoff.next('0', () => [reference('b', '1')], how, 0)!
    assert.deepEqual(sent.records.map(versionIdOf), theirs.map(versionIdOf))
    assert.ok(!handoff.acknowledged(sent.call, 'c', theirs.map(versionIdOf)), 'c was not the receiver')
    assert.ok(handoff.acknowledged(sent.call, 'b', [versionIdOf(theirs[0]!)]))
    partition.records.push(record('peer/e', 5)) // arrives in between
    const rest = handoff.next('0', () => [reference('b', '1')], how, 0)!
    assert.deepEqual(new Set(rest.records.map(({ key }) => key)), new Set(['peer/d', 'peer/e']))
    assert.equal(partition.records.length, 5)
    assert.ok(handoff.acknowledged(rest.call, 'b', rest.records.map(versionIdOf)))
    assert.equal(
      handoff.next('0', () => [], how, 0),
      undefined,
    )
    assert.deepEqual(partition.records, mine)
  })

  test('returns a silent receiver once', () => {
    const handoff = new RecordHandoff(partitionOf([...theirs]))
    handoff.next('0', () => [reference('b', '1')], how, 0)
    assert.equal(handoff.silent(9), undefined)
    assert.equal(handoff.silent(10), 'b')
    assert.equal(handoff.silent(10), undefined)
  })

  test('stores records that it is responsible for or closer to, and acknowledges only these', () => {
    const frame = { self: reference('b', '00'), records: [...mine, ...theirs] }
    assert.deepEqual(keepNearer(partitionOf([]), '01', frame, 0), mine.map(versionIdOf))
    assert.deepEqual(keepNearer(partitionOf([]), '11', frame, 0), theirs.map(versionIdOf))
    assert.deepEqual(keepNearer(partitionOf([], true), '', frame, 0), [])
  })

  test('returns more records of one key than fit into a frame, in pages', () => {
    const many = Array.from({ length: 600 }, (_, i) => record('holder/a', i))
    const partition = partitionOf([...many, ...mine])
    const seen: string[] = []
    let page = pageOf(partition, '', { from: '', skip: 0 }, 0)
    for (; ; page = pageOf(partition, '', page.next, 0)) {
      seen.push(...page.records.map(({ key, sequence }) => `${key} ${sequence}`))
      if (page.isLast) break
    }
    assert.equal(seen.length, 602)
  })
})
