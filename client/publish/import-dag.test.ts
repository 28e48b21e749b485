import assert from 'node:assert/strict'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { buildFixture, type Tree } from '../../content/dag/testing-dags.ts'
import { createSteps } from '../operations/progress.ts'
import { importDag } from './import-dag.ts'

async function importTree(tree: Tree, include: readonly string[] = []) {
  const { root, get } = await buildFixture(tree)
  const source = { root, get, async [Symbol.asyncDispose]() {} }
  return importDag(source, { include, skipUnsupported: false }, createSteps())
}

test('an import stops at an SQLite database of any name, unless it or its folder is included', async () => {
  using database = new DatabaseSync(':memory:')
  database.exec('CREATE TABLE users (password)')
  const bytes = database.serialize()
  const tree = { 'index.html': 'x'.repeat(512), 'roads.gpkg': bytes, store: bytes, old: { 'app.db.gz': 'a' } }
  await assert.rejects(importTree(tree), {
    code: 'publish/discloses',
    message: 'the site contains old/app.db.gz, store',
  })
  assert.equal((await importTree(tree, ['store', 'old'])).files, 4)
})

test('an import stops at dumps, PHP code and private keys, but not at a schema or a certificate', async () => {
  const secrets = {
    'config.php': '<?php $password = "a";',
    'server.key': '-----BEGIN EC PRIVATE KEY-----\nMHc',
    'shop.sql': `${'-- a comment\n'.repeat(200)}INSERT INTO users VALUES (1);`,
    'shop.sql.gz': 'a',
  }
  const tree = {
    ...secrets,
    'root.pem': '-----BEGIN CERTIFICATE-----',
    'schema.sql': 'CREATE TABLE a (b);',
    LICENSE: '',
  }
  await assert.rejects(importTree(tree), { message: `the site contains ${Object.keys(secrets).join(', ')}` })
  assert.equal((await importTree(tree, Object.keys(secrets))).files, 7)
})
