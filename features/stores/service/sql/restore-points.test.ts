import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { ClockHistory } from '../../../../base/clock-history.ts'
import { eventually } from '../../../../base/io/eventually.ts'
import { dayMs } from '../../../../base/time-units.ts'
import { runOperation } from '../../../../services/key-value/api/database-requests.ts'
import { extractDatabase } from '../io/database-files.ts'
import { openTestStores, type TestStore } from '../io/testing-stores.ts'
import { createSiteDatabases } from './site-databases.ts'

const space = 'shop databases'
const settings = {
  'redis.engine': 'off',
  'functions.sandbox': 'optional',
  'functions.databaseBytesMax': 7_000_000,
} as const
const fill = `CREATE TABLE t (id INTEGER PRIMARY KEY, mark, bytes);
  WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100)
  INSERT INTO t SELECT i, 'first', randomblob(60000) FROM n`
const summary = 'SELECT mark, group_concat(hex(substr(bytes, -2))) FROM t GROUP BY mark'

function databaseAt(edge: TestStore) {
  const access = createSiteDatabases(edge.internalKeysOf, () => 0)('shop', false)
  return {
    access,
    query: async (sql: string) => (await runOperation(access, 'main', 'query', { sql }))[0]!.results.rows,
    points: async () => (await runOperation(access, 'main', 'points', {})).points,
    restore: (point: string) => runOperation(access, 'main', 'restore', { point }),
  }
}

const copyAt = (edge: TestStore): string => globSync(join(edge.folder, 'databases/*/*.db'))[0]!

test('restore points take no quota, outlast a snapshot, the leader and a wrong clock, and last a week', async () => {
  await using stack = new AsyncDisposableStack()
  let date = Date.UTC(2030, 0, 1, 12)
  let errorMs = 0
  const shown = (): number => date + errorMs
  const clockHistory = new ClockHistory(() => date, shown)
  const edges = await openTestStores(stack, { edges: 3, settings, date: shown, clockHistory })
  const first = databaseAt(edges[0]!)
  await first.query(fill)
  const states = [await first.query(summary)]
  const files = [{ name: '1.sql', sql: "UPDATE t SET mark = 'migrated', bytes = randomblob(60000)" }]
  await runOperation(first.access, 'main', 'migrate', { table: 'd1_migrations', files, rule: 'always' })
  await first.query('DELETE FROM t WHERE id = 1')
  states.push(await first.query(summary))
  date += dayMs
  await first.query('DELETE FROM t WHERE id = 2')
  states.push(await first.query(summary))
  errorMs = 365 * dayMs
  await runOperation(first.access, 'main', 'upload', { id: 'a', index: 0, sql: fill })
  await runOperation(first.access, 'main', 'replace', { id: 'a', parts: 1 })
  await assert.rejects(first.query('INSERT INTO t (bytes) SELECT bytes FROM t'), /databaseBytesMax/)
  await first.query("UPDATE t SET mark = 'during the snapshot' WHERE id < 20")
  states.push(await first.query(summary))
  await runOperation(first.access, 'main', 'delete', {})
  await eventually('all three have the snapshot', () =>
    edges.every(({ logs }) => logs.of(space).snapshot?.at && logs.of(space).members?.list.length === 3),
  )
  const leader = edges.find(edge => edge.leads(space))!
  errorMs = 0
  await leader.stop()

  const { access, query, points, restore } = databaseAt(edges.find(edge => edge !== leader)!)
  const listed = await points()
  assert.deepEqual(
    listed.map(({ reason, detail }) => detail ?? reason),
    ['1.sql', 'daily', 'import', 'deletion'],
  )
  const undone: string[] = []
  for (const [i, { id }] of listed.entries()) {
    undone.push((await restore(id)).undo.id)
    assert.deepEqual(await query(summary), states[i])
    assert.deepEqual(await query('PRAGMA quick_check'), [['ok']])
  }
  await restore(undone[0]!)
  assert.deepEqual(await access.list(), [])
  date += 6.5 * dayMs
  await assert.rejects(restore(listed[0]!.id), /there is no restore point/)
  assert.deepEqual((await points())[0], listed[1])

  errorMs = -365 * dayMs
  const { undo } = await restore(listed[1]!.id)
  errorMs = 0
  date += 6.5 * dayMs
  assert.deepEqual((await points()).at(-1), undo)
  date += dayMs
  assert.deepEqual(await points(), [])
})

test('followers keep their files up to date, and a damaged or missing file is written again', async () => {
  await using stack = new AsyncDisposableStack()
  const edges = await openTestStores(stack, { edges: 2, settings })
  const { query } = databaseAt(edges[0]!)
  await query(fill)
  const [leader, follower] = edges.toSorted(edge => (edge.leads(space) ? -1 : 1)) as [TestStore, TestStore]
  const countIn = (file: string): unknown => {
    using sqlite = new DatabaseSync(new URL(`file://${file}?immutable=1`))
    return sqlite.prepare('SELECT count(*) AS count FROM t').get()!['count']
  }
  await eventually('the leader has its file', () => copyAt(leader))
  await using file = await open(copyAt(leader), 'r+')
  await file.write(Buffer.alloc(4096), 0, 4096, 4096)
  for (const count of [99, 98, 97]) {
    if (count === 97) await rm(copyAt(follower))
    await query(`DELETE FROM t WHERE id > ${count}`)
    await follower.runTasks()
    assert.equal(countIn(copyAt(follower)), count)
  }
  const extracted = join(follower.folder, 'extracted')
  assert.deepEqual(await extractDatabase(follower.logs.of(space), 'main', extracted), ['main'])
  assert.equal(countIn(extracted), 97)
})

test('a deleted database that nearly filled its space can be restored', async () => {
  await using stack = new AsyncDisposableStack()
  const [edge] = await openTestStores(stack, { settings: { ...settings, 'functions.diskBytesMax': 26e6 } })
  const { access, query, points, restore } = databaseAt(edge!)
  await query(fill)
  await assert.rejects(query('INSERT INTO t (bytes) VALUES (zeroblob(600000))'), /diskBytesMax/)
  await runOperation(access, 'main', 'delete', {})
  await restore((await points()).at(-1)!.id)
  assert.deepEqual(await query('SELECT count(*) FROM t'), [[100]])
})
