import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { databaseOptionsOf } from './wrangler-databases.ts'

test('migrations have the order of their numbers, and only a deployment applies them to live data', t => {
  const root = mkdtempSync(join(tmpdir(), 'inxt-migrations-'))
  t.after(() => rmSync(root, { recursive: true }))
  mkdirSync(join(root, 'migrations'))
  for (const name of ['10_b.sql', '9_a.sql', 'notes.txt']) writeFileSync(join(root, 'migrations', name), '')
  const read = (scripts: object) => {
    writeFileSync(join(root, 'package.json'), JSON.stringify({ scripts }))
    return databaseOptionsOf(root, { base: root, d1_databases: [{ binding: 'DB' }] }).databases!['DB']!
  }
  assert.equal(`${read({}).migrations!.files.map(({ name }) => name)}`, '9_a.sql,10_b.sql')
  const apply = 'wrangler d1 migrations apply DB --remote'
  assert.equal(read({ predeploy: apply }).migratesLive, true)
  assert.equal(read({ deploy: 'npm run db && wrangler deploy', db: apply }).migratesLive, true)
  assert.equal(
    read({ deploy: 'npm run db -- --remote', db: apply.replace('--remote', '') }).migratesLive,
    true,
  )
  assert.equal(read({ db: apply }).migratesLive, false)
  assert.equal(read({ predeploy: apply.replace('remote', 'local') }).migratesLive, false)
  assert.equal(read({ predeploy: apply.replace('DB', 'OTHER') }).migratesLive, false)
  symlinkSync(import.meta.filename, join(root, 'migrations', '11_c.sql'))
  assert.throws(() => read({}), /not a file of the project/)
})
