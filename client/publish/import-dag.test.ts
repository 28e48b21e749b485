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
