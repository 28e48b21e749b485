import assert from 'node:assert/strict'
import { mkdtemp, mkdtempDisposable, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { isFault } from '../base/fault.ts'
import { readSecretFile } from '../base/io/passphrase.ts'
import { choosePassphrase, readPassphrase } from './passphrase-prompt.ts'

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

test('a byte-order mark is understood in a key, kept in an old passphrase, and refused in a new one', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-passphrase-'))
  const file = join(folder.path, 'secret')
  for (const encoding of ['utf8', 'utf16le'] as const) {
    const bytes = Buffer.from('\ufeffseveral long words', encoding)
    await writeFile(file, bytes)
    assert.equal(await readSecretFile(file), 'several long words')
    assert.equal(await readPassphrase({ file }, 'wallet'), bytes.toString())
    await assert.rejects(choosePassphrase({ file }), { message: /UTF-8/, hint: /Keep the original/ })
  }
})
