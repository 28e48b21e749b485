import assert from 'node:assert/strict'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { readOptionalText } from '../../../base/io/file.ts'
import { ownDenyFile } from '../../../content/deny/deny-list.ts'
import { restoreDenyRules } from './restore-deny-rules.ts'

async function restored(saved: string | undefined, ...later: string[]): Promise<string | undefined> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-restored-deny-'))
  const file = join(folder.path, ownDenyFile)
  if (saved !== undefined) await writeFile(file, saved)
  await restoreDenyRules(folder.path, later)
  return await readOptionalText(file)
}

test('the file stays as it is without a change, or without a list', async () => {
  assert.equal(await restored(undefined, ''), undefined)
  assert.equal(await restored('a\n\n!b\n', 'a\n\n!b\n'), 'a\n\n!b\n')
  assert.equal(await restored('!b\n'), '!b\n')
})

test('later rules come back with their reasons, and in their order', async () => {
  assert.equal(await restored(undefined, 'a/x # private\r\n'), 'a/x # private\n')
  assert.equal(await restored('a/x*\n!a/xy\n', '!a/xy\na/x*\n'), '!a/xy\na/x*\n')
})

test('a refusal in any version stays, and an exception only if all lists have it', async () => {
  assert.equal(await restored('a\n !b\n', 'c\n!d\n', '!c\n!d\n'), 'a\nc\n!d\n')
})
