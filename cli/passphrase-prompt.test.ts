import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { isFault } from '../base/fault.ts'
import { choosePassphrase } from './passphrase-prompt.ts'

test('a new passphrase has at least eight characters', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-passphrase-'))
  t.after(() => rm(folder, { recursive: true }))
  const file = join(folder, 'phrase')
  await writeFile(file, 'long enough\n')
  assert.equal(await choosePassphrase({ file }), 'long enough')
  await writeFile(file, 'short\r\n')
  await assert.rejects(
    choosePassphrase({ file }),
    (error: unknown) => isFault(error, 'input/invalid') && /5 characters/.test(error.message),
  )
})
