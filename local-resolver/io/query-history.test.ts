// The counts and the query log on a virtual clock: what is written when, and what a restart finds.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { link, mkdir, mkdtemp, open, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { type TestContext, test } from 'node:test'
import { withChecksum } from '../../base/checksummed-json.ts'
import { eventually } from '../../base/io/eventually.ts'
import { types } from '../../resolver/wire/codes.ts'
import { rootName } from '../../resolver/wire/name.ts'
import { dayOf } from '../recursive/counts-over-time.ts'
import { outcomeOf } from '../recursive/query-outcome.ts'
import { localResolution } from '../recursive/responder.ts'
import type { QueryHistory } from './query-history.ts'
import { schema } from './query-tables.ts'
import { openHousehold } from './testing-household.ts'

const startAt = new Date(2027, 0, 10, 12).getTime()
const [minuteMs, dayMs] = [60_000, 86_400_000]
const everything = { search: '', clients: [], only: 'all' } as const

async function folderOf(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-history-'))
  t.after(() => rm(folder, { recursive: true }))
  return { folder, file: join(folder, 'log', 'queries.sqlite') }
}

async function allIds(history: QueryHistory): Promise<number[]> {
  const ids: number[] = []
  for (let hasMore = true; hasMore;) {
    const page = await history.queries()!.search(everything, ids.at(-1))
    ids.push(...page.queries.map(({ id }) => id))
    hasMore = page.hasMore
  }
  return ids
}

async function topTotal(history: QueryHistory): Promise<number> {
  return (await history.queries()!.top('client', 7)).reduce((sum, { count }) => sum + count, 0)
}

const chartTotal = (history: QueryHistory): number =>
  history.overTime().steps.reduce((sum, { queries }) => sum + queries, 0)

test('an hour of spaced queries takes twelve commits, and reading takes none', async t => {
  const { folder, file } = await folderOf(t)
  const { history, ask, wait } = await openHousehold(folder, startAt)
  /** Returns for each page in the write-ahead log whether it ends a transaction (sqlite.org/fileformat.html). */
  const frames = (): boolean[] => {
    const wal = readFileSync(`${file}-wal`)
    const frameBytes = 24 + 4096
    return Array.from(
      { length: (wal.length - 32) / frameBytes },
      (_, i) => wal.readUInt32BE(36 + i * frameBytes) > 0,
    )
  }
  const before = frames().length
  for (let minute = 1; minute <= 60; minute++) {
    for (let i = 0; i < 35; i++) ask()
    assert.equal((await history.queries()!.search(everything)).queries[0]!.id, 35 * minute)
    assert.equal(await topTotal(history), 35 * minute)
    await wait(minuteMs)
  }
  const written = frames().slice(before)
  assert.equal(written.filter(Boolean).length, 12)
  assert.ok(written.length < 130, `${written.length} pages`)
  await wait(60 * minuteMs)
  assert.equal(frames().length, before + written.length, 'an idle log writes nothing')
  await history[Symbol.asyncDispose]()
})

test('pages continue from memory into the file, and a restart loses nothing', async t => {
  const { folder } = await folderOf(t)
  const first = await openHousehold(folder, startAt)
  for (let i = 0; i < 150; i++) first.ask()
  await first.wait(25 * minuteMs)
  for (let i = 0; i < 130; i++) first.ask()
  const ids = Array.from({ length: 280 }, (_, i) => 280 - i)
  assert.deepEqual(await allIds(first.history), ids)
  const wanted = { search: 'news', clients: ['192.168.1.27'], only: 'blocked' } as const
  const found = JSON.stringify(await first.history.queries()!.search(wanted))
  assert.match(found, /"id":2\d\d,.*"id":\d\d,/)
  await first.history[Symbol.asyncDispose]()

  const { history, wait } = await openHousehold(folder, startAt + 30 * minuteMs, 1)
  assert.deepEqual([await allIds(history), await topTotal(history)], [ids, 280])
  assert.equal(JSON.stringify(await history.queries()!.search(wanted)), found)
  const { steps } = history.overTime()
  assert.deepEqual([steps.length, ...steps.slice(-4).map(({ queries }) => queries)], [144, 150, 0, 130, 0])
  await wait(dayMs - 15 * minuteMs)
  assert.deepEqual(
    [(await allIds(history)).length, chartTotal(history)],
    [130, 130],
    'older ones are deleted',
  )
  await history[Symbol.asyncDispose]()
})

test('a flood is counted whole, and logged up to the limit of each second', async t => {
  const { folder } = await folderOf(t)
  const { history, ask, wait } = await openHousehold(folder, startAt)
  for (let second = 0; second < 2; second++) {
    for (let i = 0; i < 5100; i++) ask()
    await wait(1000)
  }
  assert.equal(new Set(await allIds(history)).size, 10_000)
  assert.deepEqual([history.totals().queries, history.statistics.unlogged], [10_200, 200])
  await history[Symbol.asyncDispose]()
})

test('queries that find no room in memory count as unlogged', async t => {
  const { history } = await openHousehold((await folderOf(t)).folder, startAt)
  const outcome = outcomeOf(rootName, types.A, localResolution(0, [], { ttlS: 0, source: '' }))
  // Nothing is written within one turn of the event loop.
  for (let i = 0; i < 20_030; i++) history.statistics.count(outcome, '192.168.1.21', startAt + i, 0)
  assert.deepEqual([await topTotal(history), history.statistics.unlogged], [20_000, 30])
  await history[Symbol.asyncDispose]()
})

test('queries that a failed write drops count as unlogged', async t => {
  const { folder, file } = await folderOf(t)
  await mkdir(join(folder, 'log'))
  {
    using database = new DatabaseSync(file)
    database.exec(`${schema};
      CREATE TRIGGER failing BEFORE INSERT ON queries WHEN new.id = 20 BEGIN SELECT raise(ABORT, 'failed'); END`)
  }
  const { history, ask } = await openHousehold(folder, startAt)
  for (const count of [10, 30, 5]) {
    for (let i = 0; i < count; i++) ask()
    await history.queries()!.write()
  }
  assert.deepEqual([(await allIds(history)).length, history.statistics.unlogged], [15, 30])
  await history[Symbol.asyncDispose]()
})

test('the files of release 0.5.0 open whole, and the chart works without the log', async t => {
  const { folder, file } = await folderOf(t)
  const days = [{ day: dayOf(startAt), queries: 7, blocked: 2, failed: 1 }]
  await writeFile(join(folder, 'days.json'), withChecksum(JSON.stringify({ version: 1, days })))
  await mkdir(join(folder, 'log'))
  const old = new DatabaseSync(file)
  old.exec(`
    CREATE TABLE queries (id INTEGER PRIMARY KEY, at INTEGER, name TEXT, type TEXT, client TEXT,
      rcode TEXT, security TEXT, source TEXT, tookMs REAL);
    CREATE TABLE counts (kind TEXT, day TEXT, name TEXT, count INTEGER, PRIMARY KEY (kind, day, name)) WITHOUT ROWID;
    INSERT INTO queries VALUES (7, ${startAt}, 'old.example.', 'A', '192.168.1.21', 'NOERROR', 'secure', 'a', 1.5);
    INSERT INTO counts VALUES ('client', '${dayOf(startAt)}', '192.168.1.21', 7);`)
  old.close()
  const { history, ask } = await openHousehold(folder, startAt)
  assert.deepEqual(history.overTime().days, days)
  ask()
  assert.deepEqual([await allIds(history), await topTotal(history)], [[8, 7], 8])
  await history.apply({ queryLog: 'off', logDays: 7 })
  ask()
  await assert.rejects(stat(join(folder, 'log')), { code: 'ENOENT' })
  assert.deepEqual([history.totals().log, chartTotal(history)], [[], 2])
  await history[Symbol.asyncDispose]()
})

test('only the level "clients" notes who asks', async t => {
  const { history, ask } = await openHousehold((await folderOf(t)).folder, startAt)
  const noted: number[] = []
  for (const queryLog of ['clients', 'names', 'clients', 'off'] as const) {
    await history.apply({ queryLog, logDays: 7 })
    ask()
    noted.push(history.statistics.clients.size)
  }
  assert.deepEqual(noted, [1, 0, 1, 0])
  await history[Symbol.asyncDispose]()
})

test('a log that is switched off does not write its waiting queries', async t => {
  const { folder, file } = await folderOf(t)
  const { history, ask } = await openHousehold(folder, startAt)
  await history.queries()!.write()
  ask()
  const leftOnDisk = join(folder, 'deleted')
  await link(file, leftOnDisk)
  await history.apply({ queryLog: 'off', logDays: 7 })
  assert.doesNotMatch(readFileSync(leftOnDisk, 'latin1'), /\.example/)
  await history[Symbol.asyncDispose]()
})

test('a log whose damage shows only in a search is reset', async t => {
  const { folder, file } = await folderOf(t)
  const first = await openHousehold(folder, startAt)
  for (let i = 0; i < 1000; i++) first.ask()
  await first.history[Symbol.asyncDispose]()
  {
    await using handle = await open(file, 'r+')
    await handle.write(Buffer.alloc(4096, 0xff), 0, 4096, 10 * 4096)
  }
  const { history, ask } = await openHousehold(folder, startAt)
  const damaged = history.queries()!
  await damaged.search({ ...everything, search: 'nothing' })
  await eventually('a new log', () => ![damaged, undefined].includes(history.queries()))
  ask()
  assert.deepEqual(await allIds(history), [1])
  await history[Symbol.asyncDispose]()
})
