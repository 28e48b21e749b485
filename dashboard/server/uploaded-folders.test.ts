import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { type FolderKey, ReceivedFolders } from './uploaded-folders.ts'

const begin = async (folders: ReceivedFolders) => ({ account: 'me', id: await folders.begin('me') })
const pathIn = (folders: ReceivedFolders, key: FolderKey) => folders.use(key, async ({ folder }) => folder)

async function* bytes(...texts: string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield Buffer.from(text)
}

test('a folder has the files that its account sent, until the account sends another one', async () => {
  await using folders = new ReceivedFolders()
  await assert.rejects(pathIn(folders, { account: 'me', id: '' }), { code: 'input/invalid' })
  const me = await begin(folders)
  await folders.add(me, 'pages/index.html', bytes('one', ' two'))
  await folders.add(me, 'pages/why: a question.html', bytes('three'))
  const first = await pathIn(folders, me)
  assert.equal(await readFile(join(first, 'pages', 'index.html'), 'utf8'), 'one two')
  await assert.rejects(pathIn(folders, { ...me, account: 'you' }), { code: 'input/invalid' })
  const next = await begin(folders)
  assert.deepEqual([existsSync(first), existsSync(await pathIn(folders, next))], [false, true])
})

test('paths that lead elsewhere, and too many files or bytes, are refused', async () => {
  await using folders = new ReceivedFolders({ filesMax: 2, bytesMax: 5 })
  const me = await begin(folders)
  for (const path of ['', '/etc/passwd', '../up', 'a/../../b', 'a//b', './a', 'x\0', 'x'.repeat(1001)])
    await assert.rejects(folders.add(me, path, bytes('x')), { code: 'input/invalid' }, path)
  await folders.add(me, 'a', bytes('123'))
  await assert.rejects(folders.add(me, 'b', bytes('456')), { code: 'bytes/too-large' })
  await assert.rejects(folders.add(me, 'c', bytes('')), { code: 'bytes/too-large' })
})

test('a tab cannot publish or extend the folder that another tab has sent since', async () => {
  await using folders = new ReceivedFolders()
  const first = await begin(folders)
  const second = await begin(folders)
  await assert.rejects(pathIn(folders, first), /another folder/)
  await assert.rejects(pathIn(folders, { ...second, id: undefined }), /another folder/)
  await assert.rejects(folders.add(first, 'a', bytes('x')), /another folder/)
  assert.ok(existsSync(await pathIn(folders, second)))
})

test('many accounts cannot fill the disk', async () => {
  await using folders = new ReceivedFolders()
  const me = await begin(folders)
  const oldest = await pathIn(folders, me)
  await Promise.all(Array.from({ length: 8 }, (_, i) => folders.begin(`stranger ${i}`)))
  assert.equal(existsSync(oldest), false)
})

test('a folder that is being published stays whole until that ends', async () => {
  await using folders = new ReceivedFolders()
  const me = await begin(folders)
  const used = await folders.use(me, async ({ folder: path }) => {
    await folders.begin('me')
    assert.ok(existsSync(path))
    return path
  })
  assert.equal(existsSync(used), false)
})

test('whatever uses a folder is confined to it, and has the secret of its sender', async () => {
  await using folders = new ReceivedFolders()
  const me = await begin(folders)
  const { folder: _, ...fields } = await folders.use(me, async sent => sent)
  assert.deepEqual(fields, { isTemporary: true, isConfined: true, sender: 'me' })
  assert.equal(await folders.use({ ...me, isLocal: true }, async ({ sender }) => sender), undefined)
})
