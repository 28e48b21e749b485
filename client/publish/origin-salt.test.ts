import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { formatCid } from '../../content/dag/cid.ts'
import { scanFolder, textOf } from '../../content/io/scan-folder.ts'
import { parseRedirects } from '../../edge/sites/redirects.ts'
import { proxySiteFiles } from '../proxy/proxy-site.ts'
import { writeFiles } from '../proxy/publish-rule-files.ts'
import { hashFiles } from './hash-folder.ts'
import { importVersion } from './import-version.ts'
import { sealPrivateFiles } from './seal-private-files.ts'

async function prepare(t: TestContext, files: ReadonlyMap<string, string>) {
  const home = await mkdtempDisposable(join(tmpdir(), 'inxt-salt-'))
  t.after(() => home.remove())
  const folder = join(home.path, 'site')
  await writeFiles(folder, files)
  const scan = await scanFolder(folder)
  const publishOn = async (machine: string, live?: string, sender?: string) => {
    process.env['XDG_CACHE_HOME'] = join(home.path, machine)
    const { scan: next } = await sealPrivateFiles(scan, sender, { readLiveRedirects: async () => live })
    return { root: formatCid((await hashFiles(next)).root), text: (await textOf(next, '_redirects'))! }
  }
  return { folder, guess: formatCid((await hashFiles(scan)).root), publishOn }
}

const rulesOf = (text: string): string => JSON.stringify(parseRedirects(text))
const proxy = proxySiteFiles({ origin: 'http://192.0.2.7' })

test('the CID of a proxy site does not confirm a guessed origin', async t => {
  const { guess, publishOn } = await prepare(t, proxy)
  const own = await publishOn('owner')
  const others = [await publishOn('stranger'), await publishOn('owner', undefined, 'a sender')]
  assert.equal(new Set([guess, own.root, ...others.map(({ root }) => root)]).size, 4)
  assert.deepEqual(rulesOf(own.text), rulesOf(proxy.get('_redirects')!))
  assert.deepEqual(await publishOn('owner', proxy.get('_redirects')), own, 'over a version without a salt')
})

test('the same files keep their CID, also on another machine and from a download', async t => {
  const { publishOn } = await prepare(t, proxy)
  const live = await publishOn('owner')
  assert.deepEqual(await publishOn('owner'), live)
  assert.deepEqual(await publishOn('colleague', live.text), live)
  const download = await prepare(t, new Map(proxy).set('_redirects', live.text))
  assert.deepEqual(await download.publishOn('colleague'), live)
})

test('a folder rebuilds its version, with or without a salt', async t => {
  const { folder, guess, publishOn } = await prepare(t, proxy)
  const { root, text } = await publishOn('owner')
  for (const version of [guess, root]) await importVersion(folder, version, {})
  await publishOn('colleague')
  await assert.rejects(importVersion(folder, root, {}), { code: 'input/invalid' })
  await importVersion(folder, root, { readLiveRedirects: async () => text })
})

test('the hash of an imported origin gets a salt, also after a move to a tunnel', async t => {
  const text = '# inxt domain import 0123abcd\n/* tunnel:home 200!'
  const { guess, publishOn } = await prepare(t, new Map([['_redirects', text]]))
  assert.notEqual((await publishOn('owner')).root, guess)
})

test('a site that has no address to hide keeps the CID of its files', async t => {
  for (const rule of [
    '/a https://example.com/ 301',
    '/* app:web 200!',
    '/* http://127.0.0.1:81/:splat 200',
  ]) {
    const { guess, publishOn } = await prepare(t, new Map([['_redirects', rule]]))
    assert.equal((await publishOn('owner')).root, guess, rule)
  }
})
