import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import type { PublishRequest } from '../publish/publish.ts'
import { openLocal } from './local-databases.ts'
import { MigrationRun, withMigrations } from './migrate-first.ts'
import { SiteDatabase } from './site-database.ts'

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
  assert.equal(run.explained(broken), broken)
  const databases = [migrating('shop', 'CREATE TABLE t (a)'), migrating('blog', 'oops')]
  await assert.rejects(run.apply('site', local, databases), /blog: the migration 1\.sql failed/)
  assert.deepEqual(notes, ['the database shop got the migrations 1.sql'])
  const { code, meaning } = run.explained(broken) as Fault
  assert.equal(code, 'publish/broken')
  assert.match(meaning, /stay applied to the live data: 1\.sql in shop\.$/)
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
