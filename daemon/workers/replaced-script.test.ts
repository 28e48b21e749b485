import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { eventually } from '../../base/io/eventually.ts'
import { createReplacedCheck } from './replaced-script.ts'

test('a script is replaced if it is installed again, even with the same date, or removed', async t => {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-script-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const script = pathToFileURL(join(folder, 'thread.js'))
  const install = (): number => {
    rmSync(script, { force: true })
    writeFileSync(script, '')
    utimesSync(script, 1, 1)
    return statSync(script).ctimeMs
  }
  const installedAt = install()
  const isReplaced = createReplacedCheck(script)
  assert.equal(isReplaced(), false)
  await eventually('the clock of the file system has advanced', () => install() !== installedAt)
  assert.equal(isReplaced(), true)
  rmSync(script)
  assert.equal(isReplaced(), true)
})
