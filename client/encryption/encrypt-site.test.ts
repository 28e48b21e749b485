import assert from 'node:assert/strict'
import { createDecipheriv, hkdfSync } from 'node:crypto'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import type { FolderRequest } from '../publish/hash-and-upload.ts'
import { type EncryptionFiles, encryptSite, indexStartBytes, opensIndex } from './encrypt-site.ts'
import { readSiteKey, withEncryptedFolder } from './io/encrypted-folder.ts'
import { keyFromPassphrase, readerLink, type SiteKey } from './site-key.ts'

async function encrypt(folder: string, key: SiteKey): Promise<Map<string, Buffer>> {
  const request = { folder, name: 'mysite' } as FolderRequest
  return withEncryptedFolder(request, key, async ({ folder: made }) => {
    const entries = await readdir(made, { recursive: true, withFileTypes: true })
    const paths = entries.filter(entry => entry.isFile()).map(entry => join(entry.parentPath, entry.name))
    const contents = paths.map(async path => [path.slice(made.length + 1), await readFile(path)] as const)
    return new Map(await Promise.all(contents))
  })
}

test('an encrypted site shows neither names nor content, and changes only where the site does', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-encrypted-'))
  t.after(() => rm(folder, { recursive: true }))
  await mkdir(join(folder, 'secret-plans'))
  const video = Buffer.alloc(600_000, 'moving pictures')
  await writeFile(join(folder, 'index.html'), 'for our eyes only')
  await writeFile(join(folder, 'secret-plans', 'empty.txt'), '')
  await writeFile(join(folder, 'secret-plans', 'video.mp4'), video)
  await writeFile(join(folder, '.env'), 'PASSWORD=1')
  await writeFile(join(folder, '_edges'), 'allow DE\n')
  const key = keyFromPassphrase('correct horse battery staple', 'mysite.inxt')
  const before = await encrypt(folder, key)
  assert.equal(before.size, 3 + 6)
  assert.equal(`${before.get('_edges')}`, 'allow DE\n', 'edges must know which of them may serve')
  for (const [path, content] of before) {
    const text = `${path} ${content.toString('latin1')}`
    assert.doesNotMatch(text, /secret-plans|video|moving|our eyes|PASSWORD/, path)
  }
  const sealed = before.get('inxt-index')!
  const start = sealed.subarray(0, indexStartBytes)
  assert.deepEqual([opensIndex(key, start), opensIndex({ key: Buffer.alloc(32) }, start)], [true, false])
  const indexKey = new Uint8Array(hkdfSync('sha256', key.key, new Uint8Array(0), 'inxt index 1', 32))
  const decipher = createDecipheriv('aes-256-gcm', indexKey, sealed.subarray(0, 12))
  decipher.setAuthTag(sealed.subarray(-16))
  const index = Buffer.concat([decipher.update(sealed.subarray(12, -16)), decipher.final()])
  const { files } = JSON.parse(index.toString())
  assert.deepEqual(Object.keys(files).sort(), [
    'index.html',
    'secret-plans/empty.txt',
    'secret-plans/video.mp4',
  ])
  assert.deepEqual(files['secret-plans/video.mp4'].slice(1), [600_000, 'video/mp4'])

  assert.deepEqual(await encrypt(folder, key), before, 'the same site has the same CID')
  await writeFile(join(folder, 'index.html'), 'for your eyes only')
  const after = await encrypt(folder, key)
  const changed = [...after].filter(([path, content]) => !before.get(path)?.equals(content))
  assert.deepEqual(changed.map(([path]) => path.split('/')[0]).sort(), ['inxt-files', 'inxt-index'])
})

test('the key of a site is kept, or made from a passphrase of some length', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-site-key-'))
  const settings = process.env['XDG_CONFIG_HOME']
  process.env['XDG_CONFIG_HOME'] = folder
  t.after(async () => {
    if (settings === undefined) delete process.env['XDG_CONFIG_HOME']
    else process.env['XDG_CONFIG_HOME'] = settings
    await rm(folder, { recursive: true })
  })
  const first = await readSiteKey('mysite.inxt', undefined)
  assert.deepEqual(await readdir(folder), [], 'a refused publication leaves no key')
  await first.store!()
  assert.deepEqual(await readSiteKey('mysite.inxt', undefined), { key: first.key })
  assert.notDeepEqual((await readSiteKey('other.inxt', undefined)).key, first.key)
  const second = await readSiteKey('mysite.inxt', undefined, true)
  await second.store!()
  assert.notDeepEqual(second.key, first.key)
  assert.deepEqual(await readSiteKey('mysite.inxt', undefined), { key: second.key })
  assert.equal((await readdir(join(folder, 'inxt', 'site-keys'))).length, 2, 'the former key is kept')
  assert.match(readerLink('https://mysite.inxt/', first), /^https:\/\/mysite\.inxt\/#key=[\w-]{43}$/)

  const file = join(folder, 'phrase')
  await writeFile(file, 'correct horse battery staple\n')
  const made = await readSiteKey('mysite.inxt', file)
  assert.deepEqual(made, keyFromPassphrase('correct horse battery staple', 'mysite.inxt'))
  assert.equal(readerLink('https://mysite.inxt/', made), 'https://mysite.inxt/')
  await writeFile(file, `${readerLink('https://mysite.inxt/', first)}\n`)
  const linked = await readSiteKey('mysite.inxt', file)
  assert.deepEqual(linked.key, first.key)
  assert.equal(readerLink('https://mysite.inxt/', linked), 'https://mysite.inxt/')
  await writeFile(file, 'short\n')
  await assert.rejects(readSiteKey('mysite.inxt', file), error => isFault(error, 'input/invalid'))
})

test('a passphrase file gives the key that visitors get by typing its text', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-passphrase-'))
  t.after(() => rm(folder, { recursive: true }))
  const file = join(folder, 'passphrase')
  const text = 'café horse battery'
  await writeFile(file, `\ufeff${text}\r\n`, 'utf16le')
  assert.deepEqual(await readSiteKey('a.inxt', file), keyFromPassphrase(text, 'a.inxt'))
  for (const content of [Buffer.from(text, 'latin1'), `${text}\nstaple`]) {
    await writeFile(file, content)
    await assert.rejects(readSiteKey('a.inxt', file), /one line of text in UTF-8/)
  }
})

test('the key of a file encrypts no other content, even if the file changes meanwhile', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-changing-'))
  t.after(() => rm(folder, { recursive: true }))
  await writeFile(join(folder, 'a.txt'), '0')
  let version = 0
  const files: EncryptionFiles = {
    async *read() {
      yield Buffer.from(`${version++}`)
    },
    write: async (_, chunks) => void (await buffer(Readable.from(chunks))),
    reader: async () => ({ page: '', pageScript: '', worker: '' }),
  }
  await assert.rejects(encryptSite(folder, {}, { key: Buffer.alloc(32) }, files), /changed while it was read/)
})
