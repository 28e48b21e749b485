// Two workers over real links, with a real store and a provider on loopback.

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { eventually } from '../../base/io/eventually.ts'
import { silentLog } from '../../base/io/log.ts'
import { linkPair } from '../../base/io/threads/testing-link.ts'
import { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import { createMeter } from '../../base/meter.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { blockOf } from '../../content/dag/block.ts'
import { cidOf, formatCid, parseCid, rawCodec } from '../../content/dag/cid.ts'
import { buildFixture, type Fixture, noise } from '../../content/dag/testing-dags.ts'
import { DeniedContent } from '../../content/deny/denied-content.ts'
import { DenyList } from '../../content/deny/deny-list.ts'
import { guardBlocks } from '../../content/deny/guard-blocks.ts'
import type { Provider } from '../../content/fetch/provider-lookup.ts'
import { blockPathOf } from '../../content/io/block-files.ts'
import { openDiskStore } from '../../content/io/disk-store.ts'
import { blocksFrom, closeProviders, listenAsProvider } from '../../content/io/testing-providers.ts'
import { bodyOf, get, ingressOf, last, raw, start, stopAll } from '../../edge/io/testing-server.ts'
import { SiteVersions } from '../../edge/sites/site-versions.ts'
import { VariantStore } from '../../edge/sites/variant-store.ts'
import { contentFor } from '../../services/content/content-for.ts'
import { variantsFrom } from '../../services/content/open-compressed-variants.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import { shareContent } from './share-content.ts'
import { openWorkerContent } from './worker-content.ts'

const files = {
  'first.jpg': Buffer.from(noise(1, 2000)),
  'second.jpg': Buffer.from(noise(2, 2000)),
  'film.mp4': Buffer.from(noise(3, 400_000)),
  'text.txt': Buffer.from('Some text that repeats. '.repeat(200)),
}
const partBytes = 50_000
const keyOf = (bytes: Uint8Array): string => formatCid(cidOf(rawCodec, bytes))
let fixture: Fixture
let root: string
let provider: Provider
before(async () => {
  fixture = await buildFixture({ ...files, _redirects: '/alias /first.jpg 200' }, partBytes)
  root = formatCid(fixture.root)
  provider = await listenAsProvider((request, response) => {
    const block = fixture.blocks.get(/^\/ipfs\/(\w+)\?format=raw$/.exec(request.url!)?.[1] ?? '')
    response.writeHead(block === undefined ? 404 : 200).end(block?.bytes)
  })
})
after(closeProviders)
after(stopAll)

async function openEdge(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-readers-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const meter = createMeter()
  const store = await openDiskStore({ folder, bytesMax: 2 ** 19, meter, spareBytes: async () => 1e9 })
  for (const block of fixture.blocks.values()) await store.put(block)
  const labels = ['welcome']
  const denied = new DeniedContent({
    labels: () => labels,
    rootOf: () => root,
    namesOf: label => [label],
    referencesTo: () => labels.length,
  })
  const blocks = guardBlocks(blocksFrom([provider], store).blocks, denied, () => {})
  const asked = t.mock.method(blocks, 'get').mock
  const requested = new Set<string>()
  let announce = (): unknown => undefined
  const part = {
    store,
    blocks,
    denied,
    isResponsible: () => false,
    replication: { siteRequested: (site: string) => requested.add(site) },
    onDenyListChange: (action: () => unknown) => (announce = action),
  }
  const settings = {
    'content.requestsPerProviderMax': 8,
    'site.variantBytesMax': 8000,
  } as EdgeContext['settings']
  const variants = variantsFrom({ settings, meter, log: silentLog })
  const group = new ThreadGroup()
  shareContent(group, part, contentFor({ settings, meter }, part), variants)
  const deny = async (text: string): Promise<void> => {
    const list = new DenyList()
    runToEnd(list.add(text, 'test.deny'))
    runToEnd(denied.setList(list))
    await announce()
  }
  const [one, two] = [await openThread(t, group), await openThread(t, group)]
  return { folder, meter, store, denied, labels, variants, group, asked, requested, deny, one, two }
}

async function openThread(t: TestContext, group: ThreadGroup) {
  const { main, thread } = linkPair(t)
  group.add(main)
  let report = (): void => {}
  const opened = await openWorkerContent({
    link: thread,
    meter: createMeter(),
    onReport: send => (report = send),
  })
  const { content, variants, refusesPath } = opened
  const versions = new SiteVersions(content)
  opened.onDenyListChange(() => versions.clear())
  const sites = { find: () => ({ root, sequence: 1 }), refusesPath }
  const { port } = await start(
    ingressOf({ content, variants, versions, sites, gateway: { isServed: () => true } }),
  )
  const ask = (name: string, ...fields: string[]) => raw(port, get(`/${name}`, ...fields, last))
  const statusAt = async (host: string, path: string) =>
    (await raw(port, get(path, last).replace('welcome.inxt', host))).split(' ')[1]
  return { ...opened, report, ask, statusAt }
}

test('threads read stored files without the main thread, and share one memory', async t => {
  const { one, two, asked } = await openEdge(t)
  assert.match(await one.ask('first.jpg'), /hit; detail=disk/)
  assert.match(await two.ask('first.jpg'), /hit; detail=memory/)
  for (const [name, bytes] of Object.entries(files)) assert.deepEqual(bodyOf(await two.ask(name)), bytes)
  const part = keyOf(files['film.mp4'].subarray(0, partBytes))
  assert.equal(two.content.inMemory!(part), undefined, 'a verified block is sent as a file')
  assert.equal(asked.callCount(), 0)
})

test('the ranges of a cached file have their own bytes', async t => {
  const { one } = await openEdge(t)
  await one.ask('text.txt')
  assert.match(await one.ask('text.txt', 'Range: bytes=0-3,2405-2408'), /\nSome\r.*\ntext\r/s)
})

test('a range of a large file puts no block into memory, and never has damaged bytes', async t => {
  const { one, folder, meter } = await openEdge(t)
  const film = files['film.mp4']
  const key = keyOf(film.subarray(partBytes, 2 * partBytes))
  const check = async (start: number, end: number) =>
    assert.deepEqual(
      bodyOf(await one.ask('film.mp4', `Range: bytes=${start}-${end - 1}`)),
      film.subarray(start, end),
    )
  await check(partBytes + 7, partBytes + 5000)
  await check(7, 2 * partBytes)
  assert.equal(one.content.inMemory!(key), undefined)
  // The clock of a file system is coarse.
  const path = blockPathOf(folder, key)
  const { ctimeMs } = statSync(path)
  await eventually('the file has changed', () => {
    writeFileSync(path, film.subarray(0, partBytes))
    return statSync(path).ctimeMs !== ctimeMs
  })
  await check(partBytes + 7, partBytes + 5000)
  assert.equal(meter.read()['store.corrupt'], 1)
})

test('a missing block comes from a peer once, and its response says so', async t => {
  const { one, two, store, asked } = await openEdge(t)
  await store.delete(parseCid(keyOf(files['first.jpg'])))
  const first = await one.ask('first.jpg')
  assert.match(first, /fwd=miss; detail="peer provider/)
  assert.deepEqual(bodyOf(first), files['first.jpg'])
  for (const { ask } of [one, two]) assert.match(await ask('first.jpg'), /hit; detail=memory/)
  assert.equal(asked.callCount(), 1)
})

test('damaged and removed files are replaced, and visitors get the right bytes', async t => {
  const { one, folder, meter } = await openEdge(t)
  const damaged = blockPathOf(folder, keyOf(files['first.jpg']))
  writeFileSync(damaged, files['second.jpg'])
  rmSync(blockPathOf(folder, keyOf(files['film.mp4'].subarray(partBytes, 2 * partBytes))))
  for (const [name, bytes] of Object.entries(files)) assert.deepEqual(bodyOf(await one.ask(name)), bytes)
  assert.deepEqual(readFileSync(damaged), files['first.jpg'])
  assert.equal(meter.read()['store.corrupt'], 2)
})

test('a read by a thread keeps a block from eviction, and has its site cached', async t => {
  const { one, store, requested } = await openEdge(t)
  await one.ask('first.jpg')
  one.report()
  await eventually('the report has arrived', () => requested.has(root))
  await store.put(blockOf(rawCodec, noise(4, 200_000)))
  assert.equal(await store.has(parseCid(keyOf(files['first.jpg']))), true)
  assert.equal(await store.has(parseCid(keyOf(files['second.jpg']))), false)
})

test('a deny list holds in present and later threads once it is in force, until it is lifted', async t => {
  const { one, two, group, deny, denied } = await openEdge(t)
  for (const rule of ['welcome', keyOf(files['first.jpg']), `/ipfs/${root}/first.jpg`, 'welcome/fir*']) {
    await deny('')
    assert.match(await one.ask('first.jpg'), /^HTTP\/1.1 200/)
    await deny(rule)
    assert.equal(one.refusesPath('welcome', root, ['first.jpg']), rule.includes('/'))
    for (const { ask } of [one, two, await openThread(t, group)])
      assert.match(await ask('first.jpg'), /^HTTP\/1.1 451/, rule)
    if (rule === 'welcome') continue
    assert.match(await one.ask('second.jpg'), /^HTTP\/1.1 200/)
    if (rule.includes('/')) await eventually('the site is partial', () => denied.partialRoots().has(root))
  }
})

test('a rule for a path of one site spares another site with the same root', async t => {
  const { one, deny, labels } = await openEdge(t)
  labels.push('stranger')
  for (const rule of ['stranger/first.jpg', `//${hash('sha256', 'stranger/first.jpg')}`]) {
    await deny(rule)
    for (const path of ['/first.jpg', '/alias']) {
      assert.equal(await one.statusAt('welcome.inxt', path), '200')
      assert.equal(await one.statusAt('stranger.inxt', path), '451')
      assert.equal(await one.statusAt(`${root}.ipfs.inxt`, path), '451')
    }
    assert.equal(await one.statusAt(`${root}.ipfs.inxt`, '/second.jpg'), '200')
  }
})

test('the root of a denied name is allowed when another name points to it', async t => {
  const { one, deny, denied, labels } = await openEdge(t)
  await deny('welcome')
  assert.equal(one.denied(root), true)
  labels.push('other')
  denied.check('other')
  await eventually('the thread knows', () => !one.denied(root))
})

test('a file is compressed once for all threads, and again after its eviction', async t => {
  const { one, two, meter, variants } = await openEdge(t)
  const waiting = await one.ask('text.txt', 'Accept-Encoding: gzip, identity;q=0')
  assert.deepEqual(gunzipSync(bodyOf(waiting)), files['text.txt'])
  for (const count of [1, 2]) {
    await eventually('both threads send the variant', async () => {
      const answers = await Promise.all([one, two].map(({ ask }) => ask('text.txt', 'Accept-Encoding: gzip')))
      const isCompressed = (answer: string): boolean => answer.includes('Content-Encoding: gzip')
      for (const answer of answers)
        assert.deepEqual(
          isCompressed(answer) ? gunzipSync(bodyOf(answer)) : bodyOf(answer),
          files['text.txt'],
        )
      return answers.every(isCompressed)
    })
    assert.equal(meter.read()['variants.compressed'], count)
    const store = new VariantStore(variants.memory)
    for (let i = 0; i < 50; i++) store.set(`${i}`, 'br', 'best', new Uint8Array(1000))
  }
})
