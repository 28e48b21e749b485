import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { type FolderKey, ReceivedFolders } from './uploaded-folders.ts'

const me = { account: 'me' }
const pathIn = (folders: ReceivedFolders, key: FolderKey) => folders.use(key, async ({ folder }) => folder)

async function* bytes(...texts: string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield Buffer.from(text)
}

test('a folder has the files that its account sent, until the account sends another one', async () => {
  await using folders = new ReceivedFolders()
  await assert.rejects(pathIn(folders, me), { code: 'input/invalid' })
  await folders.begin('me')
  await folders.add(me, 'pages/index.html', bytes('one', ' two'))
  await folders.add(me, 'pages/why: a question.html', bytes('three'))
  const first = await pathIn(folders, me)
  assert.equal(await readFile(join(first, 'pages', 'index.html'), 'utf8'), 'one two')
  await assert.rejects(pathIn(folders, { account: 'you' }), { code: 'input/invalid' })
  await folders.begin('me')
  assert.deepEqual([existsSync(first), existsSync(await pathIn(folders, me))], [false, true])
})

test('paths that lead elsewhere, and too many files or bytes, are refused', async () => {
  await using folders = new ReceivedFolders({ filesMax: 2, bytesMax: 5 })
  await folders.begin('me')
  for (const path of ['', '/etc/passwd', '../up', 'a/../../b', 'a//b', './a', 'x\0', 'x'.repeat(1001)])
    await assert.rejects(folders.add(me, path, bytes('x')), { code: 'input/invalid' }, path)
  await folders.add(me, 'a', bytes('123'))
  await assert.rejects(folders.add(me, 'b', bytes('456')), { code: 'bytes/too-large' })
  await assert.rejects(folders.add(me, 'c', bytes('')), { code: 'bytes/too-large' })
})

test('a tab cannot publish or extend the folder that another tab has sent since', async () => {
  await using folders = new ReceivedFolders()
  const first = { ...me, id: await folders.begin('me') }
  const second = { ...me, id: await folders.begin('me') }
  await assert.rejects(pathIn(folders, first), /another folder/)
  await assert.rejects(folders.add(first, 'a', bytes('x')), /another folder/)
  assert.ok(existsSync(await pathIn(folders, second)))
})

test('many accounts cannot fill the disk', async () => {
  await using folders = new ReceivedFolders()
  await folders.begin('me')
  const oldest = await pathIn(folders, me)
  await Promise.all(Array.from({ length: 8 }, (_, i) => folders.begin(`stranger ${i}`)))
  assert.equal(existsSync(oldest), false)
})

test('a folder that is being published stays whole until that ends', async () => {
  await using folders = new ReceivedFolders()
  await folders.begin('me')
  const used = await folders.use(me, async ({ folder: path }) => {
    await folders.begin('me')
    assert.ok(existsSync(path))
    return path
  })
  assert.equal(existsSync(used), false)
})

test('whatever uses a folder is confined to it, and has the secret of its sender', async () => {
  await using folders = new ReceivedFolders()
  await folders.begin('me')
  const { folder: _, ...fields } = await folders.use(me, async sent => sent)
  assert.deepEqual(fields, { isTemporary: true, isConfined: true, sender: 'me' })
  assert.equal(await folders.use({ ...me, isLocal: true }, async ({ sender }) => sender), undefined)
})
