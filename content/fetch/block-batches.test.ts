// An edge stores a whole site from providers on real sockets: which requests it sends, and what it does when they fail.

import assert from 'node:assert/strict'
import { getEventListeners, once } from 'node:events'
import { after, describe, test } from 'node:test'
import { listedMax, peerApi } from '../../base/api/peers.ts'
import { isFault } from '../../base/fault.ts'
import { blockOf } from '../dag/block.ts'
import { exportBlocks } from '../dag/block-batch-car.ts'
import { formatCid, parseCid, rawCodec } from '../dag/cid.ts'
import { buildFixture, collect, type Fixture, noise } from '../dag/testing-dags.ts'
import { blocksFrom, closeProviders, listenAsProvider } from '../io/testing-providers.ts'
import { createPinnedSites } from '../replication/pinned-sites.ts'
import { createBlockBatches } from './block-batches.ts'
import type { Provider } from './provider-lookup.ts'

after(closeProviders)

/** Changes a batch that is sent; undefined breaks the connection, 'unknown' is the answer of an earlier release. */
type Corrupt = (batch: Buffer) => Uint8Array | undefined | 'unknown'

/** `lacks`: blocks that this provider does not have. */
async function startProvider(
  site: Fixture,
  { corrupt = batch => batch, lacks = new Set() }: { corrupt?: Corrupt; lacks?: ReadonlySet<string> } = {},
) {
  const requests = { batches: [] as string[][], singles: [] as string[] }
  const find = async (cid: string): Promise<Uint8Array | undefined> =>
    lacks.has(cid) ? undefined : site.blocks.get(cid)?.bytes
  const provider = await listenAsProvider(async (request, response) => {
    if (request.url === peerApi.blocks.path) {
      const { cids } = JSON.parse(`${Buffer.from(await collect(request))}`) as { cids: string[] }
      requests.batches.push(cids)
      const [first, ...others] = cids.map(parseCid)
      const batch = Buffer.from(await collect(exportBlocks(cid => find(formatCid(cid)), [first!, ...others])))
      const sent = corrupt(batch)
      if (sent === 'unknown') return void response.writeHead(404).end()
      response.write(sent ?? batch.subarray(0, batch.length >> 1), () =>
        sent === undefined ? response.destroy() : response.end(),
      )
      return
    }
    const cid = request.url!.split(/[/?]/)[2]!
    requests.singles.push(cid)
    const bytes = await find(cid)
    response.writeHead(bytes === undefined ? 404 : 200).end(bytes)
  })
  return { provider, requests }
}

const limits = { blocksMax: 10_000, bytesMax: 10_000_000 }

function edgeWith(providers: readonly Provider[], bytesMax = limits.bytesMax) {
  const { blocks, meter, store } = blocksFrom(providers, undefined, 2)
  const rootsFile = { read: async () => [], write: async () => {} }
  const windowBlocks = 2 * listedMax
  const sites = createPinnedSites({ blocks, store, rootsFile, windowBlocks, ...limits, bytesMax })
  return { store, sites, meter, blocks }
}

const files = (count: number, seed = 0): Record<string, Uint8Array> =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`${i}`, noise(seed + i, 900)]))

const folders = (changed = 0): Promise<Fixture> =>
  buildFixture({
    a: files(200),
    b: files(200, 200),
    c: { d: files(200, 400) },
    ...(changed > 0 && { e: { f: noise(5000 + changed, 900) } }),
  })

const small = await folders()

describe('storing a site of many small files', () => {
  test('takes a few requests, and a changed file one for each folder above it', async () => {
    const [site, next] = [small, await folders(1)]
    const { provider, requests } = await startProvider({
      ...site,
      blocks: new Map([...site.blocks, ...next.blocks]),
    })
    const { sites, store, blocks } = edgeWith([provider])
    await sites.pin(site.root)
    assert.equal(blocks.usage().memoryBytes, 0, 'memory is for visitors')
    assert.deepEqual(store.keys().toSorted(), [...site.blocks.keys()].toSorted())
    assert.ok(requests.batches.length <= 20, `${requests.batches.length}`)
    assert.equal(requests.batches.flat().length, site.blocks.size)
    assert.deepEqual(requests.singles, [])

    requests.batches.length = 0
    await sites.pin(next.root)
    const added = [...next.blocks.keys()].filter(cid => !site.blocks.has(cid))
    assert.deepEqual(requests.batches.flat().toSorted(), added.toSorted())
  })

  const corruptions: [string, Corrupt][] = [
    ['of an earlier release', () => 'unknown'],
    ['that breaks off', () => undefined],
    ['that sends wrong bytes', batch => batch.fill(1, batch.length >> 1)],
    ['that sends nothing', () => new Uint8Array()],
    ['that sends other blocks', batch => Buffer.concat([batch, batch.subarray(batch[0]! + 1)])],
  ]
  for (const [what, corrupt] of corruptions) {
    test(`also succeeds with a provider ${what}`, async () => {
      const site = small
      const { provider, requests } = await startProvider(site, { corrupt })
      const { sites, store, meter } = edgeWith([provider])
      await sites.pin(site.root)
      assert.deepEqual(store.keys().toSorted(), [...site.blocks.keys()].toSorted())
      assert.ok(requests.singles.length > 0)
      // Batches pause, so that an earlier release is not asked for each block twice.
      assert.ok(meter.read()['fetch.batches.failed']! <= 2)
    })
  }

  test('blocks that one provider lacks come from another one', async () => {
    const site = small
    const lacks = new Set([...site.blocks.keys()].filter((_, i) => i % 100 === 7))
    const near = await startProvider(site, { lacks })
    const far = await startProvider(site)
    const { sites } = edgeWith([near.provider, far.provider])
    await sites.pin(site.root)
    const fromFar = new Set([...far.requests.singles, ...far.requests.batches.flat()])
    for (const cid of lacks) assert.ok(fromFar.has(cid))
  })

  test('a site above the size limit ends the stream', async () => {
    const site = small
    const { provider } = await startProvider(site)
    const { sites, store } = edgeWith([provider], 300_000)
    await assert.rejects(sites.pin(site.root), error => isFault(error, 'bytes/too-large'))
    assert.equal(store.usage().pinnedBytes, 0)
    assert.ok(store.usage().bytes < 1_000_000, `${store.usage().bytes}`)
  })

  test('an abort ends it', async () => {
    const site = small
    const { provider } = await startProvider(site)
    const { sites } = edgeWith([provider])
    const stop = new AbortController()
    const onProgress = ({ blocks }: { blocks: number }): void => {
      if (blocks === 300) stop.abort(new Error('enough'))
    }
    await assert.rejects(sites.pin(site.root, { signal: stop.signal, onProgress }), /enough/)
    assert.equal(sites.isComplete(site.root), false)
  })
})

test('the requests with one signal share a listener, and all end with it', async () => {
  const blocks = Array.from({ length: 20 }, (_, i) => blockOf(rawCodec, Uint8Array.of(i)))
  const batches = createBlockBatches(async function* (_root, _cids, signal) {
    yield blocks[0]!
    await once(signal, 'abort')
  })
  const stop = new AbortController()
  const [first, ...others] = blocks.map(({ cid }) => batches.get(cid, blocks[0]!.cid, stop.signal))
  assert.equal(await first, blocks[0])
  assert.equal(getEventListeners(stop.signal, 'abort').length, 1)
  stop.abort(new Error('enough'))
  await Promise.all(others.map(other => assert.rejects(other, /enough/)))
})
