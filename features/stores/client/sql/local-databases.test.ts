import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { Fault } from '../../../../base/fault.ts'
import type { PublishRequest } from '../../../../client/publish/publish.ts'
import { openLocal } from './local-databases.ts'
import { MigrationRun, withMigrations } from './migrate-first.ts'
import { SiteDatabase } from './site-database.ts'
import { readSql, writeSql } from './sql-files.ts'

const local = openLocal(':memory:')
after(() => local[Symbol.dispose]())

function open(name: string) {
  const database = new SiteDatabase(local, name)
  return { database, query: async (sql: string) => (await database.query(sql)).results.rows }
}

const migrating = (name: string, sql: string) => ({
  name,
  migrations: { table: 'd1_migrations', files: [{ name: '1.sql', sql }] },
})

test('a publication that fails names the migrations that stay applied', async () => {
  const notes: string[] = []
  const run = new MigrationRun(false, note => notes.push(note))
  const broken = new Fault('publish/broken', 'the start page answers 500')
  assert.equal(run.changes.explained(broken, 'site'), broken)
  const databases = [migrating('shop', 'CREATE TABLE t (a)'), migrating('blog', 'oops')]
  await assert.rejects(run.apply('site', local, databases), /blog: the migration 1\.sql failed/)
  assert.deepEqual(notes, ['the database shop got the migrations 1.sql'])
  const { code, meaning } = run.changes.explained(broken, 'site') as Fault
  assert.equal(code, 'publish/broken')
  assert.match(meaning, /live data has changed: the database shop got the migrations 1\.sql\.$/)
})

test('a publication that ends before its upload is complete applies no migration', async () => {
  const options = Buffer.from(JSON.stringify({ databases: { DB: migrating('shop', 'CREATE TABLE t (a)') } }))
  const request = { generated: new Map([['_functions.json', options]]) } as unknown as PublishRequest
  const unused = () => assert.fail('a database was used')
  const declined = new Fault('wallet/refused', 'the costs were declined')
  await assert.rejects(
    withMigrations(request, { isPreview: false, onNote: unused }, () => Promise.reject(declined)),
    declined,
  )
})

test('an export of many rows is short, and loads quickly although rows precede those that they refer to', async () => {
  const { database, query } = open('large')
  await query(`CREATE TABLE account (user_id REFERENCES user ON DELETE CASCADE, provider_account_name);
    CREATE TABLE user (id INTEGER PRIMARY KEY);
    WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 30000)
    INSERT INTO user SELECT i FROM n; INSERT INTO account SELECT id, -id FROM user`)
  const sql = await database.export()
  assert.ok(sql.length < 1_200_000, `${sql.length}`)
  // A search among all accounts for each user would exceed the time of an import.
  assert.deepEqual(await database.import(sql, { replaces: true }), { changes: 60_000 })
  await database.import('PRAGMA defer_foreign_keys=TRUE; DELETE FROM user WHERE id = 1')
  assert.deepEqual(await query('SELECT count(*), min(user_id) FROM account'), [[29_999, 2]])
})

test('a migration that rebuilds a table keeps the rows that refer to it', async () => {
  const { database, query } = open('rebuilt')
  const migrate = (name: string, sql: string) =>
    database.migrate({ table: 'd1_migrations', files: [{ name, sql }] })
  await query(`CREATE TABLE user (id INTEGER PRIMARY KEY); INSERT INTO user VALUES (1);
    CREATE TABLE post (author REFERENCES user ON DELETE CASCADE); INSERT INTO post VALUES (1)`)
  await migrate(
    '1.sql',
    `PRAGMA foreign_keys=OFF;--> statement-breakpoint
    CREATE TABLE __new_user (id INTEGER PRIMARY KEY, name); INSERT INTO __new_user (id) SELECT id FROM user;
    DROP TABLE user; ALTER TABLE __new_user RENAME TO user; PRAGMA foreign_keys=ON;`,
  )
  await assert.rejects(migrate('2.sql', 'PRAGMA foreign_keys=OFF; DELETE FROM user'), /post refers to user/)
  assert.deepEqual(await query('SELECT * FROM post'), [[1]])
  assert.deepEqual(await query('DELETE FROM user; SELECT * FROM post'), [])
})

test('a query of the owner rounds no number', async () => {
  const rows = await open('numbers').query('SELECT 9007199254740993, -7, 9e999')
  assert.deepEqual(rows, [['9007199254740993', -7, 'Infinity']])
})

test('an import that turns foreign keys off after other statements keeps the rows too', async () => {
  const { database, query } = open('late')
  await query(`CREATE TABLE user (id INTEGER PRIMARY KEY); INSERT INTO user VALUES (1);
    CREATE TABLE post (author REFERENCES user ON DELETE CASCADE); INSERT INTO post VALUES (1)`)
  const tables = Array.from({ length: 100 }, (_, i) => `CREATE TABLE other${i} (a);`)
  await database.import(`${tables.join('\n')}
    PRAGMA foreign_keys=OFF;
    CREATE TABLE __new_user (id INTEGER PRIMARY KEY, name); INSERT INTO __new_user (id) SELECT id FROM user;
    DROP TABLE user; ALTER TABLE __new_user RENAME TO user; PRAGMA foreign_keys=ON;`)
  assert.deepEqual(await query('SELECT * FROM post'), [[1]])
})

test('each migration has its own setting of foreign keys, and all of them are one step', async () => {
  const { database, query } = open('mixed')
  await query(`CREATE TABLE user (id INTEGER PRIMARY KEY); INSERT INTO user VALUES (1), (2);
    CREATE TABLE post (author REFERENCES user ON DELETE CASCADE); INSERT INTO post VALUES (1), (2)`)
  const migrate = (...all: string[]) =>
    database.migrate({ table: 'd1_migrations', files: all.map((sql, i) => ({ name: `${i}.sql`, sql })) })
  const both = [
    'DELETE FROM user WHERE id = 2',
    'PRAGMA foreign_keys=OFF; DELETE FROM user; INSERT INTO user VALUES (1)',
  ]
  await assert.rejects(migrate(...both, 'oops'), /2\.sql failed/)
  assert.deepEqual(await query('SELECT * FROM post'), [[1], [2]])
  await migrate(...both)
  assert.deepEqual(await query('SELECT * FROM post'), [[1]])
})

test('a dump that is cut at any place changes nothing', async () => {
  const { database, query } = open('cut')
  const body = "CREATE TABLE t (a);\nINSERT INTO t VALUES('x;\nCOMMIT;');\nINSERT INTO t VALUES(2);\n"
  await database.import(body)
  const own = await database.export()
  for (const sql of [own.trimEnd(), `PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n${body}COMMIT`]) {
    for (let length = 0; length < sql.length; length++)
      await assert.rejects(database.import(sql.slice(0, length), { replaces: true }), sql.slice(0, length))
    assert.equal(await database.export(), own)
    assert.deepEqual(await database.import(sql, { replaces: true }), { changes: 2 })
  }
  // Without line feeds, the first comment never ends.
  await assert.rejects(database.import(own.replaceAll('\n', '\r'), { replaces: true }), /incomplete/)
  await query('DROP TABLE t')
  assert.deepEqual(await database.import(await database.export(), { replaces: true }), { changes: 0 })
})

test('an export in parts has the rows of its start, and its file loads again', async context => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-export-'))
  context.after(() => rm(folder, { recursive: true }))
  const [{ database, query }, file] = [open('parts'), join(folder, 'export.sql')]
  // With three code units in each repetition, one of three parts ends within a surrogate pair.
  await query(`CREATE TABLE t (a); INSERT INTO t
    SELECT replace(hex(zeroblob(400000)), '00', '😀;') FROM json_each('[1, 2, 3]')`)
  const before = await database.export()
  async function* duringWrites(): AsyncGenerator<string> {
    for await (const part of database.exportParts()) yield await query('DELETE FROM t').then(() => part)
  }
  await writeSql(file, duringWrites())
  await assert.rejects(writeSql(file, open('missing').database.exportParts()), /there is no database/)
  assert.ok((await readFile(file, 'utf8')) === before)
  await database.import(readSql(file), { replaces: true })
  assert.ok((await database.export()) === before)
})

test('a full-text table without content has the same index after an export and an import', async () => {
  const options = [
    'prefix=2',
    'tokenize=porter',
    "tokenize='trigram'",
    'detail=none',
    'columnsize=0',
    'contentless_delete=1',
  ]
  for (const [i, option] of options.entries()) {
    const { database, query } = open(`text${i}`)
    await query(`CREATE VIRTUAL TABLE f USING fts5(title, body, content='', ${option});
      CREATE VIRTUAL TABLE v USING fts5vocab(f, instance); INSERT INTO f (rowid, title, body)
      VALUES (7, 'Zoë agreed', 'Universities use generously, and caused conditional uses'),
        (9, '', ''), (3, NULL, 'agreed')`)
    const before = await query('SELECT * FROM v')
    await database.import(await database.export(), { replaces: true })
    assert.deepEqual(await query('SELECT * FROM v'), before, option)
    assert.deepEqual(await query("SELECT rowid FROM f('agreed')"), [[3], [7]])
  }
})

test('a dump may be in UTF-16, and a table in its place is named', async context => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-import-'))
  context.after(() => rm(folder, { recursive: true }))
  const [{ database, query }, file] = [open('windows'), join(folder, 'dump.sql')]
  const dump = Buffer.from(
    "\ufeffBEGIN;\r\nCREATE TABLE t(a);\r\nINSERT INTO t VALUES('é😀');\r\nCOMMIT;\r\n",
    'utf16le',
  )
  for (const bytes of [dump, Buffer.from(dump).swap16()]) {
    await writeFile(file, bytes)
    await database.import(readSql(file), { replaces: true })
    assert.deepEqual(await query('SELECT a FROM t'), [['é😀']])
  }
  await writeFile(file, "INSERT INTO t VALUES('Thé');\n", 'latin1')
  await assert.rejects(database.import(readSql(file), { replaces: true }), { hint: /Save a dump as UTF-8/ })
  await writeFile(file, 'id;name\r\n1;Ada\r\n')
  await assert.rejects(database.import(readSql(file), { replaces: true }), /is not SQL: .*CSV/)
})
