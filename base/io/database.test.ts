import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { openDatabase } from './database.ts'

test('a commit waits for the disk, unless the latest ones may be lost', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-database-'))
  const options = { bytesMax: 1e6, schema: '', onBroken: () => assert.fail('the file is new') }
  using durable = await openDatabase({ ...options, path: join(folder.path, 'new', 'folder', 'a') })
  using quick = await openDatabase({ ...options, path: join(folder.path, 'b'), mayLoseLatest: true })
  // sqlite.org/pragma.html: 2 is FULL, and 1 is NORMAL.
  assert.equal(durable.prepare('PRAGMA synchronous').get()?.['synchronous'], 2)
  assert.equal(quick.prepare('PRAGMA synchronous').get()?.['synchronous'], 1)
})
