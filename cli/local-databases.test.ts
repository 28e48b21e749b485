import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../base/fault.ts'
import { MigrationRun, withMigrations } from '../client/databases/migrate-first.ts'
import type { PublishRequest } from '../client/publish/publish.ts'
import { openLocal } from './local-databases.ts'

const database = (name: string, sql: string) => ({
  name,
  migrations: { table: 'd1_migrations', files: [{ name: '1.sql', sql }] },
})

test('a publication that fails names the migrations that stay applied', async () => {
  using local = openLocal(':memory:')
  const notes: string[] = []
  const run = new MigrationRun(false, note => notes.push(note))
  const broken = new Fault('publish/broken', 'the start page answers 500')
  assert.equal(run.explained(broken), broken)
  const databases = [database('shop', 'CREATE TABLE t (a)'), database('blog', 'oops')]
  await assert.rejects(run.apply(local, databases), /blog: the migration 1\.sql failed/)
  assert.deepEqual(notes, ['the database shop got the migrations 1.sql'])
  const { code, meaning } = run.explained(broken) as Fault
  assert.equal(code, 'publish/broken')
  assert.match(meaning, /stay applied to the live data: 1\.sql in shop\.$/)
})

test('a publication that ends before its upload is complete applies no migration', async () => {
  const options = Buffer.from(JSON.stringify({ databases: { DB: database('shop', 'CREATE TABLE t (a)') } }))
  const request = { generated: new Map([['_functions.json', options]]) } as unknown as PublishRequest
  const unused = () => assert.fail('a database was used')
  const declined = new Fault('wallet/refused', 'the costs were declined')
  await assert.rejects(
    withMigrations(request, { isPreview: false, openScratch: unused, onNote: unused }, () =>
      Promise.reject(declined),
    ),
    declined,
  )
})
