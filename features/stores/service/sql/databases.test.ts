import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { eventually } from '../../../../base/io/eventually.ts'
import type { SqlValue } from '../../../../services/key-value/api/database-operations.ts'
import { type DatabaseAccess, runOperation } from '../../../../services/key-value/api/database-requests.ts'
import { openLocalDatabases } from '../io/local-databases.ts'
import { openTestStores } from '../io/testing-stores.ts'
import { createSiteDatabases } from './site-databases.ts'

const local = openLocalDatabases(':memory:', 2 * 1024 * 1024)
after(() => local[Symbol.dispose]())

function queriesOf(access: DatabaseAccess, database: string) {
  return async (sql: string, ...params: SqlValue[]) =>
    (await runOperation(access, database, 'query', { sql, params }))[0]!.results.rows
}

async function load(database: string, sql: string, action: 'import' | 'replace' = 'import') {
  await runOperation(local, database, 'upload', { id: 'script', index: 0, sql })
  return runOperation(local, database, action, { id: 'script', parts: 1 })
}

const exported = async (database: string): Promise<string> =>
  (await runOperation(local, database, 'export', { id: 'export', index: 0 })).sql

const counting = (count: number): string =>
  `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})`

test('confirmed rows are at every edge and outlast the leader; previews and other sites see none', async () => {
  await using stack = new AsyncDisposableStack()
  const settings = { 'redis.engine': 'off', 'functions.sandbox': 'optional' } as const
  const edges = await openTestStores(stack, { edges: 3, settings })
  const at = (edge: (typeof edges)[number], site = 'shop', isPreview = false) =>
    queriesOf(createSiteDatabases(edge.internalKeysOf, () => 0)(site, isPreview), 'main')
  await at(edges[0]!)('CREATE TABLE t (id INTEGER PRIMARY KEY, bytes BLOB)')
  await at(edges[1]!)(`${counting(300)} INSERT INTO t SELECT i, randomblob(5000) FROM n`)
  await at(edges[2]!)('DELETE FROM t WHERE id > 100')
  await Promise.all(
    edges.flatMap(edge => Array.from({ length: 40 }, () => at(edge)('INSERT INTO t DEFAULT VALUES'))),
  )
  await assert.rejects(at(edges[0]!, 'shop', true)('SELECT * FROM t'), /no such table/)
  await assert.rejects(at(edges[0]!, 'other')('SELECT * FROM t'), /no such table/)
  // On a busy machine, the store serves before its third member has caught up.
  const isMember = (edge: (typeof edges)[number]) => edge.logs.of('shop databases').members?.list.length === 3
  await eventually('the store has three members', () => edges.every(isMember))
  const leader = edges.find(edge => edge.leads('shop databases'))!
  await leader.stop()
  const query = at(edges.find(edge => edge !== leader)!)
  assert.deepEqual(await query('SELECT count(*), sum(length(bytes)) FROM t'), [[220, 500_000]])
  assert.deepEqual(await query('PRAGMA quick_check'), [['ok']])
})

test('a batch is one transaction, and values keep their types', async () => {
  const query = queriesOf(local, 'types')
  await query('CREATE TABLE a (id INTEGER PRIMARY KEY); CREATE TABLE b (a REFERENCES a); -- done')
  const batch = [{ sql: 'INSERT INTO a VALUES (1)' }, { sql: 'INSERT INTO b VALUES (2)' }]
  await assert.rejects(
    runOperation(local, 'types', 'query', batch),
    /FOREIGN KEY constraint failed: SQLITE_CONSTRAINT/,
  )
  assert.deepEqual(await query('SELECT * FROM a'), [])
  const values = [1.5, 'a\0ü😀', null, [0, 255], []]
  assert.deepEqual(await query('SELECT ?, ?, ?, ?, ?', ...values), [values])
  assert.deepEqual(await query("SELECT ?2, '?', :a, ?1, :a, ? /* ? */", 1, 2, 3, 4), [[2, '?', 3, 1, 3, 4]])
  await assert.rejects(query('SELECT ?'), /Wrong number of parameter bindings/)
  await query('INSERT INTO a VALUES (1); ALTER TABLE a ADD b DEFAULT 2')
  assert.deepEqual(await query('SELECT * FROM a'), [[1, 2]])
})

test('SQL reaches no file, and changes no setting of the file', async () => {
  const file = join(tmpdir(), `inxt-sql-test-${process.pid}`)
  const refused = [
    `ATTACH '${file}' AS other`,
    `VACUUM INTO '${file}'`,
    `SELECT load_extension('${file}')`,
    `PRAGMA temp_store_directory = '${tmpdir()}'`,
    'SELECT * FROM pragma_database_list',
    ...['journal_mode = OFF', 'max_page_count = 1000000', 'page_size = 512', 'writable_schema = ON'].map(
      one => `PRAGMA ${one}`,
    ),
    'CREATE TEMP TABLE t (a)',
    'SAVEPOINT a',
    'ROLLBACK',
  ]
  for (const sql of refused) {
    await assert.rejects(queriesOf(local, 'files')(sql), /not authorized|cannot VACUUM/, sql)
    await assert.rejects(load('files', `COMMIT; ${sql}`), /not authorized|cannot VACUUM/, sql)
  }
  await assert.rejects(queriesOf(local, 'files')('COMMIT'), /not authorized/)
  assert.equal(existsSync(file), false)
})

test('a statement ends at its timeout, and leaves nothing behind', async () => {
  using impatient = openLocalDatabases(':memory:', 2 * 1024 * 1024, 1500)
  const query = queriesOf(impatient, 'timeout')
  await query('CREATE TABLE t (a); INSERT INTO t VALUES (1)')
  await assert.rejects(
    query(`INSERT INTO t VALUES (2); ${counting(1e15)} SELECT count(*) FROM n`),
    /query timed out after 1.5 s/,
  )
  assert.deepEqual(await query('SELECT * FROM t'), [[1]])
})

test('a statement ends at its size limits, and leaves nothing behind', async () => {
  const query = queriesOf(local, 'limits')
  await query('CREATE TABLE t (a); INSERT INTO t VALUES (1)')
  await assert.rejects(
    query(`${counting(1000)} INSERT INTO t SELECT zeroblob(4000) FROM n`),
    /maximum DB size/,
  )
  await assert.rejects(
    query(`${counting(100)} SELECT hex(zeroblob(100000)) FROM n`),
    /results have more than/,
  )
  await assert.rejects(query('SELECT zeroblob(3000000)'), /too big/)
  assert.deepEqual(await query('SELECT * FROM t'), [[1]])
})

test('migrations are applied once and together, and by themselves only where they are known to fit', async () => {
  const files = [
    { name: '1.sql', sql: 'DROP TABLE IF EXISTS t; CREATE TABLE t (a)' },
    { name: '2.sql', sql: 'BEGIN; INSERT INTO t VALUES (1); COMMIT;' },
  ]
  const migrate = (database: string, rule: 'always' | 'if-continued' | 'if-empty', list = files) =>
    runOperation(local, database, 'migrate', { table: 'd1_migrations', files: list, rule })
  await assert.rejects(migrate('m', 'always', [...files, { name: '3.sql', sql: 'oops' }]), /3\.sql failed/)
  assert.deepEqual(await migrate('m', 'if-empty', files.slice(0, 1)), { pending: ['1.sql'], isDue: true })
  assert.deepEqual(await migrate('m', 'if-empty'), { pending: ['2.sql'], isDue: false })
  assert.deepEqual(await migrate('m', 'if-continued'), { pending: ['2.sql'], isDue: true })
  assert.deepEqual(await migrate('m', 'always'), { pending: [], isDue: false })
  assert.equal((await migrate('m', 'if-continued', [{ ...files[0]!, name: 'squashed.sql' }])).isDue, false)
  await load('imported', 'CREATE TABLE t (a); INSERT INTO t VALUES (7)')
  assert.equal((await migrate('imported', 'if-continued')).isDue, false)
  assert.deepEqual(await queriesOf(local, 'm')('SELECT * FROM t'), [[1]])
})

test('an export loads again with all values, and a failed replacement keeps the database', async () => {
  await load(
    'from',
    `PRAGMA defer_foreign_keys=TRUE;
    CREATE TABLE child (parent REFERENCES parent, value, twice AS (parent * 2));
    INSERT INTO child VALUES (5, 9007199254740993), (5, 1.0), (5, 'it''s' || char(10, 0) || 'x'),
      (5, x'00ff'), (5, 0.1);
    CREATE TABLE parent (id INTEGER PRIMARY KEY AUTOINCREMENT, text);
    INSERT INTO parent VALUES (5, 'red apple'), (9, 'gone'); DELETE FROM parent WHERE id = 9;
    CREATE VIRTUAL TABLE own USING fts5(text); INSERT INTO own (rowid, text) VALUES (3, 'green pear');
    CREATE VIRTUAL TABLE other USING fts5(text, content='parent', content_rowid='id');
    CREATE VIEW v AS SELECT * FROM child;
    CREATE TRIGGER added AFTER INSERT ON parent BEGIN INSERT INTO child VALUES (new.id, 'triggered'); END;`,
  )
  const sql = await exported('from')
  await load('to', 'CREATE TABLE former (a)')
  await assert.rejects(load('to', `${sql} INSERT INTO child VALUES (404, 1);`, 'replace'), /FOREIGN KEY/)
  const query = queriesOf(local, 'to')
  assert.deepEqual(await query('SELECT * FROM former'), [])
  await load('to', sql, 'replace')
  assert.equal(await exported('to'), sql)
  const values = 'SELECT typeof(value), hex(value), twice FROM v'
  assert.deepEqual(await query(values), await queriesOf(local, 'from')(values))
  assert.deepEqual(await query("SELECT rowid FROM own('pear') UNION SELECT rowid FROM other('apple')"), [
    [3],
    [5],
  ])
  assert.deepEqual(await query('INSERT INTO parent DEFAULT VALUES RETURNING id'), [[10]])
  await runOperation(local, 'to', 'delete', {})
  assert.equal(
    (await local.list()).some(({ name }) => name === 'to'),
    false,
  )
  await assert.rejects(query('SELECT * FROM parent'), /no such table/)
})

test('the settings of a script end with it', async () => {
  await load('settings', 'CREATE TABLE t (a CHECK (a > 0))')
  await assert.rejects(load('settings', 'PRAGMA ignore_check_constraints = ON; oops'), /syntax error/)
  await assert.rejects(queriesOf(local, 'settings')('INSERT INTO t VALUES (0)'), /CHECK constraint failed/)
})
