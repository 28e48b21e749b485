import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { nextBackupFile, pruneBackups } from './volume-backups.ts'

test('the last five complete backups stay, and so do the imported one and files that the user has named', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-volume-backups-'))
  t.after(() => rm(folder, { recursive: true }))
  const write = async (ending = ''): Promise<string> => {
    const file = `${await nextBackupFile(folder)}${ending}`
    await writeFile(file, '')
    return basename(file)
  }
  const own = ['1-good.tar', '2027-01-02.tar']
  for (const name of own) await writeFile(join(folder, name), '')
  await write('.part')
  const complete = []
  for (let i = 0; i < 12; i++) complete.push(await write())
  const unfinished = [await write('.part'), await write('.part')]
  const imported = complete[0]!
  await pruneBackups(folder, join(folder, imported))
  assert.deepEqual(
    new Set(await readdir(folder)),
    new Set([...own, imported, ...complete.slice(-5), ...unfinished]),
  )
})
