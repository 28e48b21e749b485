import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { readOptionalText } from '../../../base/io/file.ts'
import { ownDenyFile, sourceDigest } from '../../../content/deny/deny-list.ts'
import { restoreDenyRules, updateDenyLists } from './restore-deny-rules.ts'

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

test('a list at a URL counts as current only after a valid download, and otherwise keeps its copy', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-restored-deny-'))
  let answer = { status: 200, text: 'badsite\n' }
  await using server = createServer((_, response) => response.writeHead(answer.status).end(answer.text))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/list`
  const update = () => updateDenyLists(url, folder.path, folder.path)
  assert.deepEqual(await update(), [url, 'badsite\n'].map(sourceDigest))
  for (const status of [503, 200]) {
    answer = { status, text: '{"error":"later"}' }
    assert.deepEqual(await update(), [sourceDigest('badsite\n')])
  }
})
