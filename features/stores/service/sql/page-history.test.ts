import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { integerBelow, seededRandom } from '../../../../base/random.ts'
import { dayMs } from '../../../../base/time-units.ts'
import { openSqliteLogs } from '../../../../services/key-value/io/sqlite-logs.ts'
import { contentOf, jsonBytes } from '../../../../services/key-value/store-log.ts'
import { pageBytes } from '../../api/database-limits.ts'
import { inParts, readRecords } from '../embedded/value-records.ts'
import { extractDatabase } from '../io/database-files.ts'
import { appendChange, appendSnapshot, type Leading } from '../leader/append-entries.ts'
import { Catalog } from './catalog.ts'
import { LogMoved, LogView } from './log-view.ts'
import { compacted, pagesAt } from './page-history.ts'
import { encodeRecords, type PageRecord, type Point, pageKey, type RecordBatches } from './page-records.ts'

async function openLog() {
  const log = (await openSqliteLogs({ path: ':memory:', bytesMax: 1e9, onBroken() {} })).of('shop databases')
  const leading: Leading = {
    log,
    get openChange() {
      return log.kindAt(log.last.index) === 'more' ? Promise.resolve() : undefined
    },
    append: entries =>
      log.write(
        log.last.index + 1,
        entries.map(entry => ({ ...entry, epoch: 1 })),
      ),
    isConfirmed: () => true,
    until: async () => true,
  }
  async function* batches(records: PageRecord[], error?: Error): RecordBatches {
    yield records
    if (error) throw error
  }
  const snapshot = async (records = batches([])): Promise<void> => {
    const at = log.last.index
    await appendSnapshot(leading, { at, format: 0 }, encodeRecords(records))
    log.dropUpTo(at)
  }
  leading.append([{ kind: 'members', bytes: jsonBytes(['a']) }])
  await snapshot()
  return {
    log,
    leading,
    snapshot,
    write: (records: PageRecord[], error?: Error) =>
      appendChange(leading, encodeRecords(batches(records, error))),
    /** Reads the log with the reader of release 0.4.0, and returns the first byte of each page. */
    async pages(): Promise<Map<string, number>> {
      const values = [...(await readRecords(contentOf(log)))].filter(([, { expiresAt }]) => !expiresAt)
      return new Map(values.map(([key, { value }]) => [key, value[0]!]))
    },
  }
}

const page = (database: string, number: number, fill?: number): PageRecord => ({
  kind: 'page',
  database,
  number,
  bytes: fill === undefined ? undefined : Buffer.alloc(pageBytes, fill),
})
const pointAt = (at: number, database: string): Point => ({
  database,
  at,
  serial: at,
  reason: 'daily',
  pageCount: 6,
})

test('snapshots keep the present pages and those of each remaining point, and nothing else', async () => {
  for (let seed = 1; seed <= 8; seed++) {
    const random = seededRandom(seed)
    const { log, write, snapshot, pages } = await openLog()
    const [present, states] = [new Map<string, number>(), new Map<Point, Map<string, number>>()]
    let droppedUpTo = 0
    for (let at = 1; at <= 150; at++) {
      const [database, number, dice] = [
        'ab'[integerBelow(random, 2)]!,
        1 + integerBelow(random, 6),
        random.next(),
      ]
      const point = pointAt(at, database)
      if (dice < 0.2) states.set(point, new Map(present))
      else if (dice < 0.4) present.delete(pageKey(database, number))
      else present.set(pageKey(database, number), at)
      await write([
        dice < 0.2 ? { kind: 'point', point } : page(database, number, dice < 0.4 ? undefined : at),
      ])
      if (at % 25 !== 0) continue
      droppedUpTo = Math.max(droppedUpTo, at - integerBelow(random, 80))
      const onDropped = (points: readonly Point[]) => (droppedUpTo = points.at(-1)!.at)
      await snapshot(compacted(new LogView(log), { droppedUpTo, bytesMax: 12 * pageBytes, onDropped }))
      assert.equal(new Catalog(log).droppedUpTo(at), droppedUpTo)
      assert.deepEqual(await pages(), present)
      const remaining = [...states].filter(([point]) => point.at > droppedUpTo)
      const needed = new Set(present.values())
      for (const [point, state] of remaining) {
        const own = [...state].filter(([key]) => key.startsWith(`page ${point.database}`))
        for (const [, fill] of own) needed.add(fill)
        const changed = own.flatMap(([key, fill]) => (present.get(key) === fill ? [] : fill))
        assert.deepEqual(await fillsIn(pagesAt(new LogView(log), point)), new Set(changed))
      }
      assert.deepEqual(await fillsIn(new LogView(log).all()), needed, `seed ${seed}`)
      assert.ok(needed.size <= present.size + 12)
    }
  }
})

async function fillsIn(batches: RecordBatches): Promise<Set<number>> {
  const fills = new Set<number>()
  for await (const records of batches)
    for (const record of records) if (record.kind === 'page' && record.bytes) fills.add(record.bytes[0]!)
  return fills
}

test('a change that fails after some entries does not become part of the next one', async () => {
  const { write, pages } = await openLog()
  const many = Array.from({ length: 200 }, (_, i) => page('a', i + 1, 1))
  await assert.rejects(write(many, new Error('killed')), /killed/)
  await write([page('a', 1, 2)])
  assert.deepEqual([...(await pages())], [['page a 1', 2]])
})

test('a snapshot without earlier pages, as release 0.4.0 writes it, ends the points and running reads', async () => {
  const { log, write, snapshot } = await openLog()
  const [catalog, record] = [new Catalog(log), { kind: 'point', point: pointAt(1, 'a') } as const]
  await write([record])
  catalog.apply(record)
  assert.equal(catalog.points(2).length, 1)
  const view = new LogView(log)
  await snapshot()
  assert.deepEqual(catalog.points(2), [])
  await assert.rejects(fillsIn(view.all()), LogMoved)
})

test('a clock that was far ahead neither hides later points nor keeps them for longer', async () => {
  const { log, snapshot } = await openLog()
  const catalog = new Catalog(log)
  const add = (day: number) =>
    catalog.apply({ kind: 'point', point: { ...pointAt(day * dayMs, 'a'), serial: catalog.lastSerial + 1 } })
  const daysAt = (day: number) => catalog.points(day * dayMs).map(({ at }) => at / dayMs)
  add(100)
  await snapshot(
    compacted(new LogView(log), {
      droppedUpTo: catalog.droppedUpTo(100 * dayMs),
      bytesMax: 0,
      onDropped() {},
    }),
  )
  for (const day of [1, 5]) add(day)
  assert.deepEqual([daysAt(5), daysAt(9)], [[100, 1, 5], [5]])
  assert.deepEqual([catalog.hasShrunk(5 * dayMs), catalog.hasShrunk(9 * dayMs)], [false, true])
})

test('a log of release 0.4.0 opens whole: its heads precede pages, and its records span entries', async context => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-pages-'))
  context.after(() => rm(folder, { recursive: true }))
  const { log, leading } = await openLog()
  const pages = Array.from({ length: 250 }, (_, i) => Buffer.alloc(pageBytes, i))
  const records = pages.map((bytes, i) => [`page a ${i + 1}`, bytes, '', ''])
  const head = (pageCount: number) => [
    'database a',
    JSON.stringify({ version: pageCount, pageCount }),
    '',
    '',
  ]
  await appendSnapshot(
    leading,
    { at: log.last.index, format: 0 },
    await inParts([head(100), ...records.slice(0, 100)]),
  )
  await appendChange(leading, [Buffer.concat(await inParts([['point'], head(250), ...records.slice(100)]))])
  assert.deepEqual(await extractDatabase(log, 'a', join(folder, 'a')), ['a'])
  assert.ok(Buffer.concat(pages).equals(await readFile(join(folder, 'a'))))
})

test('reading a snapshot skips the changes between its parts', async t => {
  const { log, leading, write } = await openLog()
  const at = log.last.index
  async function* parts(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('first')
    await write(Array.from({ length: 500 }, (_, i) => page('main', i + 1, 1)))
    yield Buffer.from('second')
  }
  await appendSnapshot(leading, { at, format: 0 }, parts())
  const read = t.mock.method(log, 'read')
  assert.deepEqual(
    Array.from(contentOf(log, at), part => `${Buffer.from(part)}`),
    ['first', 'second'],
  )
  const kinds = read.mock.calls.flatMap(({ result = [] }) => result.map(({ kind }) => kind))
  assert.deepEqual(kinds, ['part', 'part'])
})
