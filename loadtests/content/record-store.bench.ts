// Cost of a record on an edge: validation, storing, reading, reopening, memory. Run `npm run bench --
// record-store`.
//
// Stores provider records of 40 bytes by a hundred publishers until a partition store of 32 MiB is full, on
// disk in the system's temporary folder. Reopening is measured in a separate process with nothing else in
// memory.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { realClock } from '../../base/io/clock.ts'
import { createMeter } from '../../base/meter.ts'
import { openRecordFile } from '../../overlay/io/record-store.ts'
import { gridKeyOf } from '../../overlay/pgrid/key.ts'
import { PartitionStore } from '../../overlay/records/partition-store.ts'
import { type SignedRecord, signRecord } from '../../overlay/records/record.ts'
import { RecordValidator } from '../../overlay/records/validate-record.ts'
import { encodeProvider } from '../../overlay/records/value-formats.ts'
import { createVerify } from '../../overlay/signature.ts'
import { testKey } from '../../overlay/testing-peers.ts'

const now = 1_000_000
const keys = Array.from({ length: 100 }, (_, i) => testKey(i))
const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(0)} MB`

function holderRecord(number: number): SignedRecord {
  const { id, sign } = keys[number % keys.length]!
  const value = encodeProvider({ provider: id, isComplete: true })
  const key = `holder/bafy${number.toString(36).padStart(55, 'a')}`
  return signRecord({ key, value, publisher: id, sequence: 1, expiresAt: now + 60_000 }, sign)
}

async function openPartition(folder: string, validator: RecordValidator) {
  const options = { folder, bytesMax: 2 ** 26, fsync: false, meter: createMeter() }
  const store = await openRecordFile({
    ...options,
    onBroken: ({ what }) => {
      throw new Error(what)
    },
  })
  const attributionOf = validator.resultOf.bind(validator)
  return { store, partition: new PartitionStore({ bytesMax: 2 ** 25, attributionOf, gridKeyOf, store }, now) }
}

/** Runs `action` for each item and prints the time per item in microseconds. */
function time<Item>(what: string, items: readonly Item[], action: (item: Item) => void): void {
  const startedAt = realClock.now()
  let longest = 0
  for (const item of items) {
    const from = realClock.now()
    action(item)
    longest = Math.max(longest, realClock.now() - from)
  }
  const each = ((realClock.now() - startedAt) / items.length) * 1000
  console.log(`${what.padEnd(34)} ${each.toFixed(1).padStart(7)} µs, longest ${longest.toFixed(1)} ms`)
}

async function fill(folder: string): Promise<void> {
  const validator = new RecordValidator({
    verify: createVerify(),
    checkProof: () => false,
    rememberedMax: 100_000,
  })
  const { partition, store } = await openPartition(folder, validator)
  const records = Array.from({ length: 45_000 }, (_, i) => holderRecord(i))
  time('vetted for the first time', records, record => void validator.validate(record, now))
  time('vetted again', records, record => void validator.validate(record, now))
  time('put (on disk when it returns)', records, record => void partition.put(record, now))
  const some = records.filter((_, i) => i % 5 === 0)
  time('get', some, ({ key }) => void partition.get(key, now))
  time('count of a quarter', some, () => void partition.count('01'))
  time('range of 64 records', some.slice(0, 500), ({ key }) => {
    partition.range(gridKeyOf(key), undefined, 64, now)
  })
  console.log(`records kept                       ${partition.usage().records}`)
  await store.close()
}

async function reopen(folder: string): Promise<void> {
  globalThis.gc?.()
  const before = process.memoryUsage()
  const startedAt = realClock.now()
  const validator = new RecordValidator({ verify: createVerify(), checkProof: () => false })
  const { partition } = await openPartition(folder, validator)
  console.log(`opened and indexed in              ${(realClock.now() - startedAt).toFixed(0)} ms`)
  globalThis.gc?.()
  const { heapUsed, rss } = process.memoryUsage()
  const each = (heapUsed - before.heapUsed) / partition.usage().records
  console.log(`memory for each record             ${each.toFixed(0)} bytes of heap`)
  console.log(`memory of the process              ${megabytes(rss)}, ${megabytes(before.rss)} before`)
}

const opened = process.argv.indexOf('--opened')
if (opened > 0) await reopen(process.argv[opened + 1]!)
else {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-records-'))
  await fill(folder)
  execFileSync(process.execPath, ['--expose-gc', import.meta.filename, '--opened', folder], {
    stdio: 'inherit',
  })
  rmSync(folder, { recursive: true })
}
