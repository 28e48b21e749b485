// Interrupts the conversion of each recorded data folder. test/e2e/released-data.test.ts starts edges on the results.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { silentLog } from '../base/io/log.ts'
import { settingsFrom } from '../config/merge-settings.ts'
import { folderFormat, readFormatMark } from '../services/io/folder-format.ts'
import { convertFolder } from './convert-folder.ts'
import { migrations } from './index.ts'
import type { Migration } from './migration.ts'

const releases = join(import.meta.dirname, '../test/releases')

function convert(folder: string, steps = migrations): Promise<void> {
  const settings = { ...settingsFrom([]), 'chain.addresses': join(folder, 'contracts.json') }
  return convertFolder({ folder, settings, log: silentLog }, steps)
}

function rowsOf(file: string): unknown {
  using database = new DatabaseSync(file)
  const tables = database.prepare("SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name").all()
  return tables.map(({ name }) => [name, database.prepare(`SELECT * FROM "${name}"`).all()])
}

function contentOf(folder: string): Map<string, unknown> {
  const content = new Map<string, unknown>()
  for (const entry of fs.readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name)
    if (entry.isFile() && !/\.half$|\.sqlite-/.test(file))
      content.set(
        relative(folder, file),
        file.endsWith('.sqlite') ? rowsOf(file) : fs.readFileSync(file, 'latin1'),
      )
  }
  return content
}

for (const release of fs
  .readdirSync(releases)
  .filter(name => fs.existsSync(join(releases, name, 'data.tar.gz'))))
  test(`a power cut after any step or renamed file loses nothing of release ${release}`, async t => {
    using temporary = fs.mkdtempDisposableSync(join(tmpdir(), 'inxt-power-cut-'))
    execFileSync('tar', ['-xzf', join(releases, release, 'data.tar.gz'), '-C', temporary.path, 'edge'])
    const folder = join(temporary.path, 'edge')
    const isCurrent = (await readFormatMark(folder))?.version === folderFormat
    const cuts: string[] = []
    const cut = async (): Promise<void> => {
      cuts.push(join(temporary.path, `${cuts.length}`))
      fs.cpSync(folder, cuts.at(-1)!, { recursive: true })
    }
    const { rename } = fs.promises
    const renames = t.mock.method(fs.promises, 'rename', (from: string, to: string) =>
      cut()
        .then(() => rename(from, to))
        .then(cut),
    )
    syncBuiltinESMExports()
    try {
      await convert(
        folder,
        migrations.flatMap((step): Migration[] => [step, cut]),
      )
    } finally {
      renames.mock.restore()
      syncBuiltinESMExports()
    }
    assert.ok(isCurrent ? cuts.length === 0 : cuts.length > migrations.length + 4, `${cuts.length} cuts`)
    const whole = contentOf(folder)
    for (const [i, copy] of cuts.entries()) {
      // An earlier release may start only before the first change.
      assert.equal((await readFormatMark(copy))?.version === folderFormat, i > 0)
      await convert(copy)
      assert.deepEqual(contentOf(copy), whole, `cut ${i}`)
    }
    {
      using database = new DatabaseSync(join(folder, 'chain', 'state.sqlite'))
      assert.deepEqual(
        database.prepare('SELECT number FROM blocks WHERE hash NOT IN (SELECT hash FROM lines)').all(),
        [],
      )
    }
  })
