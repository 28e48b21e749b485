import assert from 'node:assert/strict'
import fs, { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLog } from '../base/io/log.ts'
import { withKeptDefaults } from '../config/io/kept-defaults.ts'
import { readSettings } from '../config/io/read-settings.ts'
import { privateDefaults } from '../config/private-defaults.ts'
import { gib } from '../config/setting-definition.ts'
import { openDamagedFiles } from '../services/backups/io/watch-damage.ts'
import { convertFolder } from './convert-folder.ts'
import { keepDefaults } from './keep-defaults.ts'

const diskBytes = 10 * gib
const folders = [
  ['a new edge', undefined, undefined, 'auto', 6],
  ['an edge of 0.4.0', 1, undefined, 'off', 10],
  ['an edge of 0.5.0', 2, undefined, 'off', 10],
  ['an edge of 0.5.0 that has run 0.9.0', 2, { format: 2, isNew: false }, 'off', 10],
  ['an edge of 0.7.0', 2, { format: 0 }, 'auto', 10],
  ['an edge of 0.9.0', 2, { format: 0, isNew: true }, 'auto', 6],
] as const

for (const [edge, format, note, check, storeGib] of folders)
  test(`on a small disk, ${edge} keeps its defaults, also with damaged files`, async t => {
    t.mock.method(fs.promises, 'statfs', async () => ({ blocks: diskBytes / 4096, bsize: 4096 }))
    syncBuiltinESMExports()
    t.after(() => {
      t.mock.restoreAll()
      syncBuiltinESMExports()
    })
    using temporary = mkdtempDisposableSync(join(tmpdir(), 'inxt-defaults-'))
    const folder = temporary.path
    if (format) writeFileSync(join(folder, 'format.json'), JSON.stringify({ version: format }))
    if (note) writeFileSync(join(folder, 'earlier-release.json'), JSON.stringify(note))
    const start = async (...set: string[]) => {
      const given = await readSettings({ set }, async () => privateDefaults({ memoryBytes: gib, diskBytes }))
      await convertFolder({ folder, settings: given.settings, log: silentLog })
      const settings = await withKeptDefaults(given, folder)
      return [settings['origin.defaultCheck'], settings['store.bytesMax'] / gib]
    }
    assert.deepEqual(await start(), [check, storeGib])
    writeFileSync(join(folder, 'format.json'), '')
    assert.deepEqual(await start(), [check, storeGib])
    if (format) writeFileSync(join(folder, 'kept-defaults.json'), '')
    assert.deepEqual(await start(), [check, storeGib])
    assert.deepEqual(await start('origin.defaultCheck=on', 'store.bytesMax=2GiB'), ['on', 2])
  })

test('databases keep the higher limit of stores that an edge of 0.9.0 gave them', async () => {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'inxt-defaults-'))
  const folder = temporary.path
  writeFileSync(join(folder, 'format.json'), JSON.stringify({ version: 2 }))
  writeFileSync(join(folder, 'earlier-release.json'), JSON.stringify({ format: 0, isNew: true }))
  const given = await readSettings({ set: ['functions.storeBytesMax=1GiB'] })
  await convertFolder({ folder, settings: given.settings, log: silentLog })
  assert.equal((await withKeptDefaults(given, folder))['functions.databaseBytesMax'], gib)
})

test('a folder of 0.10.0 or later gets no former defaults when the data format rises', async () => {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'inxt-defaults-'))
  const given = await readSettings({ set: [] })
  const edge = { folder: temporary.path, settings: given.settings, log: silentLog }
  for (const format of [3, 4]) {
    await keepDefaults({ ...edge, format, damage: await openDamagedFiles(edge) })
    assert.deepEqual(await withKeptDefaults(given, edge.folder), given.settings)
    assert.ok(!fs.existsSync(join(edge.folder, 'kept-defaults.json')))
  }
})
