// Uses real sockets where the transport matters, and generators where the order of events matters.

import assert from 'node:assert/strict'
import type { RequestListener } from 'node:http'
import { after, describe, test } from 'node:test'
import type { CID } from 'multiformats/cid'
import { realClock } from '../../base/io/clock.ts'
import type { Block } from '../dag/block.ts'
import { parseCid } from '../dag/cid.ts'
import { exportCar } from '../dag/export-car.ts'
import { readFile } from '../dag/read-file.ts'
import { type GetOnPath, resolvePath } from '../dag/resolve-path.ts'
import { buildFixture, collect, type Fixture, noise } from '../dag/testing-dags.ts'
import { blocksFrom, closeProviders, listenAsProvider } from '../io/testing-providers.ts'
import { createMemoryStore } from '../store/memory-store.ts'
import { createPrefetcher } from './prefetch.ts'
import type { Provider } from './provider-lookup.ts'

after(closeProviders)

type Corrupt = (part: Uint8Array, sentBytes: number) => Uint8Array | undefined

/** Answers for a CAR and for single blocks; `spoil` sees each part of a CAR, and undefined breaks the connection. */
async function startProvider({ get }: Fixture, corrupt: Corrupt = part => part) {
  const requests: string[] = []
  const answer: RequestListener = async (request, response) => {
    requests.push(request.url!)
    const { pathname, searchParams } = new URL(request.url!, 'http://holder')
    const [root = '', ...segments] = pathname.split('/').slice(2).map(decodeURIComponent)
    if (searchParams.get('format') !== 'car') {
      response.end(await get(parseCid(root)))
      return
    }
    const last = Number(searchParams.get('entity-bytes')!.split(':')[1])
    const selection = {
      root: parseCid(root),
      path: segments.join('/'),
      scope: 'entity',
      duplicates: false,
    } as const
    let sentBytes = 0
    for await (const part of exportCar(get, { ...selection, bytes: { first: 0, last } })) {
      const corrupted = corrupt(part, sentBytes)
      if (corrupted === undefined) return void response.destroy()
      response.write(corrupted)
      sentBytes += part.length
    }
    response.end()
  }
  return { provider: await listenAsProvider(answer), requests }
}

function edgeBeside(provider: Provider, given?: ReturnType<typeof createMemoryStore>) {
  const { blocks, meter, store } = blocksFrom([provider], given)
  const read = async (root: CID, path: string): Promise<Uint8Array> => {
    const onWay: GetOnPath = (cid, rest) =>
      blocks.get(cid, { root, ...(rest !== undefined && { position: { path, rest } }) })
    const found = await resolvePath(onWay, root, path)
    if (found.kind !== 'file') throw new Error(found.kind)
    return collect(readFile({ get: (cid, signal) => blocks.get(cid, { root, signal }), cid: found.cid }))
  }
  return { read, meter, store }
}

describe('heads', () => {
  const page = noise(1, 30_000)
  const tree = { a: { b: { 'page.html': page, other: noise(2, 9000) } }, c: 'c' }

  test('one request fetches the path and the file, and all blocks are stored', async () => {
    const site = await buildFixture(tree)
    const { provider, requests } = await startProvider(site)
    const { read, store } = edgeBeside(provider)
    assert.equal(Buffer.compare(await read(site.root, 'a/b/page.html'), page), 0)
    assert.equal(requests.length, 1)
    assert.equal(store.keys().length, site.blocks.size - 10 - 1) // without `other` and `c`
  })

  test('a visitor does not wait for the disk', async () => {
    const site = await buildFixture(tree)
    const { provider } = await startProvider(site)
    const store = createMemoryStore({ bytesMax: 100_000_000 })
    const disk = Promise.withResolvers<void>()
    const slow = { ...store, put: (block: Block) => disk.promise.then(() => store.put(block)) }
    const { read } = edgeBeside(provider, slow)
    assert.equal(Buffer.compare(await read(site.root, 'a/b/page.html'), page), 0)
    assert.equal(store.keys().length, 0)
    disk.resolve()
  })

  test('without a stream, a small file does not wait for the disk either', async () => {
    const site = await buildFixture(tree)
    const { provider } = await startProvider(site, () => undefined)
    const stalled = { ...createMemoryStore({ bytesMax: 1e6 }), put: () => new Promise<never>(() => {}) }
    assert.equal(`${Buffer.from(await edgeBeside(provider, stalled).read(site.root, 'c'))}`, 'c')
  })

  test('stored blocks of the path are not sent again', async () => {
    const site = await buildFixture(tree)
    const { provider, requests } = await startProvider(site)
    const { read } = edgeBeside(provider)
    await read(site.root, 'a/b/page.html')
    await read(site.root, 'a/b/other')
    assert.equal(requests.length, 2)
    assert.match(requests[1]!, /^\/ipfs\/b\w+\?format=car/) // from the file itself
  })

  test('two visitors of one path share the stream', async () => {
    const site = await buildFixture(tree)
    const { provider, requests } = await startProvider(site)
    const { read } = edgeBeside(provider)
    const both = await Promise.all([1, 2].map(() => read(site.root, 'a/b/page.html')))
    assert.ok(both.every(bytes => Buffer.compare(bytes, page) === 0))
    assert.equal(requests.length, 1)
  })

  const corruptions: [string, Corrupt][] = [
    ['breaks off', (part, sent) => (sent > 8000 ? undefined : part)],
    ['lies', (part, sent) => (sent > 8000 ? part.map(byte => byte ^ 1) : part)],
    ['loses bytes', (part, sent) => (sent > 8000 ? part.subarray(1) : part)],
    ['sends nothing', () => undefined],
  ]
  for (const [what, damage] of corruptions) {
    test(`if a provider ${what} in a stream, the rest is fetched block by block`, async () => {
      const site = await buildFixture(tree)
      const { provider, requests } = await startProvider(site, damage)
      const { read, meter } = edgeBeside(provider)
      assert.equal(Buffer.compare(await read(site.root, 'a/b/page.html'), page), 0)
      assert.ok(requests.length > 1)
      assert.equal(meter.read()['fetch.prefetches.failed'], 1)
    })
  }

  test('a silent stream delays no visitor, and visitors can stop at once', async () => {
    const { root } = await buildFixture('x')
    const forever = Promise.withResolvers<never>()
    // biome-ignore lint/correctness/useYield: it is silent
    async function* open(): AsyncGenerator<{ cid: CID; bytes: Uint8Array }> {
      await forever.promise
    }
    const heads = createPrefetcher({ open, clock: realClock, silenceMs: 20, headBytes: 1000 })
    const { signal } = new AbortController()
    const way = { path: 'a', rest: 'a' }
    assert.equal(await heads.get(root, root, way, signal), undefined)
    const leaver = new AbortController()
    const leaving = heads.get(root, root, { path: 'b', rest: 'b' }, leaver.signal)
    leaver.abort(new Error('left'))
    await assert.rejects(leaving, /left/)
    assert.equal(await heads.get(root, root, undefined, signal), undefined) // on no way, and not named by a node
  })
})
