import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { damageFile, damageKinds } from '../../base/io/testing-damage.ts'
import { updateInventory } from '../../services/backups/io/deleted-files.ts'
import { findDamage } from '../../services/backups/io/find-damage.ts'
import {
  noteFile,
  readEarlierRelease,
  writeEarlierRelease,
} from '../../services/io/earlier-releases/folder-note.ts'
import { isNewFolder, writeFormatMark } from '../../services/io/folder-format.ts'
import { noteEarlierRelease } from './note-data-folder.ts'

for (const kind of [...damageKinds, 'a deletion'] as const)
  test(`the note survives ${kind}, and the loss of both copies is damage`, async t => {
    const folder = await mkdtemp(join(tmpdir(), 'inxt-note-'))
    t.after(() => rm(folder, { recursive: true }))
    const copies = [noteFile, `${noteFile}.mirror`].map(name => join(folder, name))
    const harm = (file: string) => (kind === 'a deletion' ? rm(file) : damageFile(file, kind, '0'))
    const start = async (): Promise<string[]> => {
      await noteEarlierRelease(folder, silentLog)
      await writeFormatMark(folder)
      await updateInventory(folder)
      return (await findDamage(folder)).map(({ file }) => file)
    }
    assert.deepEqual(await start(), [])
    for (const file of copies) {
      await harm(file)
      assert.equal(readEarlierRelease(folder)?.format, 0)
      assert.deepEqual(await start(), [])
    }
    await Promise.all(copies.map(harm))
    assert.deepEqual([await start(), await start()], [[noteFile], [noteFile]])
  })

test('a folder that this release creates stays new, and one of release 0.7.0 never is', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-note-'))
  t.after(() => rm(folder, { recursive: true }))
  assert.ok(isNewFolder(folder))
  await noteEarlierRelease(folder, silentLog)
  await writeFormatMark(folder)
  assert.ok(isNewFolder(folder))
  await writeEarlierRelease(folder, { format: 0, sites: [], roots: [] })
  await noteEarlierRelease(folder, silentLog)
  assert.ok(!isNewFolder(folder))
})
