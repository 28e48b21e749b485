import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { delay } from '../../../base/io/clock.ts'
import { followInventory } from './deleted-files.ts'

test('a folder that has long been unchanged still reveals a deleted file, until it is back', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-inventory-test-'))
  t.after(() => rm(folder, { recursive: true }))
  const file = 'domains/secrets/a.sealed'
  await mkdir(join(folder, 'domains/secrets'), { recursive: true })
  await writeFile(join(folder, file), '')
  const update = followInventory(folder)
  const updateLater = async (): Promise<readonly string[]> => {
    // The times of the folders must really be old, because a later change has to differ from them.
    await delay(1100)
    await update()
    return update()
  }
  await update()
  assert.deepEqual(await updateLater(), [])
  await rm(join(folder, file))
  assert.deepEqual(await update(), [file])
  assert.deepEqual(await updateLater(), [file])
  await writeFile(join(folder, file), '')
  assert.deepEqual(await update(), [])
})
