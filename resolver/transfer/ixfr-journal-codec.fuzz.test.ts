import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { concatBytes } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { parseName } from '../wire/name.ts'
import { createZone } from '../zone/build-zone.ts'
import { readZone } from '../zone/parse-zone-file.ts'
import type { Zone } from '../zone/zone.ts'
import { createJournal } from './ixfr-journal.ts'
import { encodeJournal, readJournal, type StoredJournal } from './ixfr-journal-codec.ts'

const apex = parseName('example')

const filler = Array.from({ length: 60 }, (_, i) => `f${i} A 10.0.0.${i}\n`).join('')

function zoneOf(serial: number, texts: readonly string[] = []): Zone {
  const head = `$TTL 60\n@ SOA ns h ${serial} 7200 3600 1209600 30\n@ NS ns\nns A 192.0.2.1\n${filler}`
  const text = texts
    .map((one, i) => `t${i} TXT "${one}"\nMx${i} MX 5 ns\nraw${i} TYPE731 \\# 2 abcd\n`)
    .join('')
  return createZone(readZone(head + text, apex).records, apex)
}

/** Creates the journal of versions 1, 2, 3 … with different records, and the last zone. */
function keptOf(versions: readonly (readonly string[])[]): { zone: Zone; kept: StoredJournal } {
  const journal = createJournal()
  let zone = zoneOf(1)
  for (const [i, texts] of versions.entries()) {
    const newer = zoneOf(i + 2, texts)
    runToEnd(journal.record(zone, newer))
    zone = newer
  }
  return { zone, kept: { ...journal.entryFor(zone)!, digest: 'digest=' } }
}

const versions = fc.array(fc.array(fc.stringMatching(/^[a-z]{1,9}$/), { maxLength: 3 }), {
  minLength: 1,
  maxLength: 4,
})

test('a stored journal provides the changes from every version', async () => {
  await fc.assert(
    fc.property(versions, all => {
      const { zone, kept } = keptOf(all)
      const read = readJournal(concatBytes([...encodeJournal(kept)]))
      assert.deepEqual(read, kept)
      const journal = createJournal()
      journal.restore(zone, read)
      assert.equal(journal.since(zone, 1)?.length, all.length)
      assert.deepEqual(journal.since(zone, all.length), kept.differences.slice(-1))
    }),
    { seed: 1, numRuns: 30 },
  )
})

test('a journal that leads to another zone, has a gap or is too large is ignored', () => {
  const { zone, kept } = keptOf([['a'], ['b'], ['c']])
  const [one, two, three] = kept.differences
  const cases = [
    { zone: zoneOf(9), differences: kept.differences },
    { zone, differences: [] },
    { zone, differences: [one!, three!] },
    { zone, differences: [one!, two!] },
    { zone, differences: [{ ...one!, to: { ...one!.to, name: parseName('other') } }, two!, three!] },
    { zone, differences: [{ ...one!, from: three!.added[0]! }, two!, three!] },
    { zone, differences: kept.differences, versionsMax: 2 },
    { zone, differences: kept.differences, recordsMax: 5 },
  ]
  for (const { zone, differences, ...bounds } of cases) {
    const journal = createJournal(bounds)
    journal.restore(zone, { zoneRecords: 100, differences })
    assert.equal(journal.entryFor(zone), undefined)
  }
})

test('a journal that was truncated or changed is rejected', async () => {
  const whole = concatBytes([...encodeJournal(keptOf([['a', 'b'], []]).kept)])
  const isMalformed = (error: unknown): boolean => isFault(error, 'bytes/malformed')
  await fc.assert(
    fc.property(fc.nat(whole.length - 1), fc.integer({ min: 1, max: 255 }), (at, change) => {
      assert.throws(() => readJournal(whole.subarray(0, at)), isMalformed)
      const changed = Uint8Array.from(whole)
      changed[at]! ^= change
      assert.throws(() => readJournal(changed), isMalformed)
    }),
    { seed: 1 },
  )
})

test('a journal with too many records is rejected before they are read', () => {
  const { kept } = keptOf([['a']])
  const [one] = kept.differences
  const removed = Array.from({ length: 1000 }, () => one!.added[0]!)
  const differences = Array.from({ length: 100 }, () => ({ ...one!, removed }))
  const octets = concatBytes([...encodeJournal({ ...kept, differences })])
  assert.throws(
    () => readJournal(octets),
    error => isFault(error, 'bytes/malformed') && /of 100\d+ records/.test(error.message),
  )
})

test('random content with a valid checksum only throws Faults', async () => {
  const magic = [...encodeJournal(keptOf([['a']]).kept)].slice(0, 2)
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), octets => {
      const body = concatBytes([...magic, octets])
      const sum = createHash('sha256').update(body).digest()
      try {
        readJournal(concatBytes([body, sum]))
      } catch (error) {
        assert.ok(isFault(error), String(error))
      }
    }),
    { seed: 1 },
  )
})
