import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { CID } from 'multiformats/cid'
import { Fault, isFault } from '../../base/fault.ts'
import { DamagedFiles } from '../../base/io/damaged-files.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { blockOf } from '../dag/block.ts'
import { formatCid, rawCodec } from '../dag/cid.ts'
import { buildFixture, type Fixture, noise } from '../dag/testing-dags.ts'
import { openDiskStore } from '../io/disk-store.ts'
import { createPinnedRootsFile } from '../io/pinned-roots-file.ts'
import type { BlockStore } from '../store/block-store.ts'
import { createMemoryStore } from '../store/memory-store.ts'
import { createPinnedSites, type PinnedRootsFile, type PinnedSites, type PinnedSize } from './pinned-sites.ts'

let home = ''
before(async () => {
  home = await mkdtemp(join(tmpdir(), 'inxt-keep-'))
})
after(() => rm(home, { recursive: true }))

function memoryWanted(roots: readonly string[] = []): PinnedRootsFile & { roots: readonly string[] } {
  const wanted = {
    roots,
    read: async () => wanted.roots,
    write: async (all: readonly string[]) => {
      wanted.roots = all
    },
  }
  return wanted
}

const limits = { blocksMax: 1000, bytesMax: 100_000 }

const site = (): Promise<Fixture> =>
  buildFixture({ a: noise(1, 9000), b: { c: 'c', d: noise(2, 5000) }, e: {} })

function pinnedSites(
  store: BlockStore,
  get: (cid: CID) => Promise<Uint8Array>,
  wanted: PinnedRootsFile = memoryWanted(),
): PinnedSites {
  return createPinnedSites({
    blocks: { getOfSite: get },
    store,
    rootsFile: wanted,
    windowBlocks: 4,
    ...limits,
  })
}

describe('keeping', () => {
  test('all blocks of a root are fetched and pinned', async () => {
    const { root, blocks, get } = await site()
    const store = createMemoryStore({ bytesMax: 30_000 })
    const wanted = memoryWanted()
    const keep = pinnedSites(store, get, wanted)
    const progress: PinnedSize[] = []
    const held = await keep.pin(root, { onProgress: step => progress.push(step) })
    assert.equal(held.blocks, blocks.size)
    assert.deepEqual(progress.at(-1), held)
    assert.equal(keep.isComplete(root), true)
    assert.deepEqual(wanted.roots, [formatCid(root)])
    assert.equal(store.usage().pinnedBytes, held.bytes)
    // Blocks of other sites are added and evicted meanwhile.
    const other = await buildFixture(noise(9, 60_000))
    for (const block of other.blocks.values()) await store.put(block)
    for (const block of blocks.values()) assert.equal(await store.has(block.cid), true)
    assert.deepEqual(await keep.pin(root), held)
    await keep.release(root)
    assert.equal(keep.isComplete(root), false)
    assert.deepEqual(wanted.roots, [])
    assert.equal(store.usage().pinnedBytes, 0)
  })

  test('an interrupted fetch continues', async () => {
    const { root, blocks, get } = await site()
    const store = createMemoryStore({ bytesMax: 100_000 })
    let fetched = 0
    const failing = async (cid: CID): Promise<Uint8Array> => {
      if (fetched >= 10) throw new Fault('content/missing', 'gone')
      fetched++
      return get(cid)
    }
    const wanted = memoryWanted()
    await assert.rejects(pinnedSites(store, failing, wanted).pin(root), error =>
      isFault(error, 'content/missing'),
    )
    assert.equal(store.usage().pinnedBytes, 0)
    assert.deepEqual(wanted.roots, [formatCid(root)]) // still wanted
    let again = 0
    const counting = async (cid: CID): Promise<Uint8Array> => {
      const here = await store.get(cid)
      if (here === undefined) again++
      return here ?? get(cid)
    }
    const keep = pinnedSites(store, counting, wanted)
    await keep.pin(root)
    assert.equal(again, blocks.size - 10)
  })

  test('a site that does not fit is rejected, and nothing is pinned', async () => {
    const { root, get } = await site()
    const store = createMemoryStore({ bytesMax: 8000 })
    const keep = pinnedSites(store, get)
    await assert.rejects(keep.pin(root), error => isFault(error, 'store/full'))
    assert.equal(keep.isComplete(root), false)
    assert.equal(store.usage().pinnedBytes, 0)
  })

  test('a site above the size limit is rejected during the fetch, and nothing is pinned', async () => {
    const { root, get } = await buildFixture(noise(3, 300_000))
    let fetchedBytes = 0
    const counting = async (cid: CID): Promise<Uint8Array> => {
      const bytes = await get(cid)
      fetchedBytes += bytes.length
      return bytes
    }
    const store = createMemoryStore({ bytesMax: 1_000_000 })
    await assert.rejects(pinnedSites(store, counting).pin(root), error => isFault(error, 'bytes/too-large'))
    assert.equal(store.usage().pinnedBytes, 0)
    assert.ok(fetchedBytes < 2 * limits.bytesMax, `${fetchedBytes}`)
  })

  test('an abort ends the fetch; a release ends it too and forgets the root', async () => {
    const { root } = await site()
    const never = (_: CID, context?: { signal?: AbortSignal }): Promise<Uint8Array> =>
      new Promise((_, reject) => {
        context?.signal?.addEventListener('abort', () => reject(context.signal?.reason))
      })
    const store = createMemoryStore({ bytesMax: 100_000 })
    const wanted = memoryWanted()
    const keep = createPinnedSites({
      blocks: { getOfSite: never },
      store,
      rootsFile: wanted,
      windowBlocks: 4,
      ...limits,
    })
    const stop = new AbortController()
    const aborted = assert.rejects(keep.pin(root, { signal: stop.signal }), /enough/)
    stop.abort(new Error('enough'))
    await aborted
    const released = assert.rejects(keep.pin(root), { code: 'content/missing' })
    await new Promise(setImmediate)
    await keep.release(root)
    await released
    assert.deepEqual(wanted.roots, [])
    assert.deepEqual(keep.roots(), { complete: [], pinned: [] })
  })

  test('of a new version only the changed blocks are fetched, and everything is pinned', async () => {
    const tree = { a: { b: 'b', c: noise(1, 9000) }, d: { e: 'e' } }
    const [one, two] = [await buildFixture(tree), await buildFixture({ ...tree, d: { e: 'new' } })]
    const store = createMemoryStore({ bytesMax: 100_000 })
    const fetched: string[] = []
    const keep = pinnedSites(store, async cid => {
      fetched.push(formatCid(cid))
      return (one.blocks.get(formatCid(cid)) ?? two.blocks.get(formatCid(cid)))!.bytes
    })
    await keep.pin(one.root)
    fetched.length = 0
    const size = await keep.pin(two.root)
    assert.deepEqual(fetched.sort(), [...two.blocks.keys()].filter(key => !one.blocks.has(key)).sort())
    const bytes = [...two.blocks.values()].reduce((sum, block) => sum + block.bytes.length, 0)
    assert.equal(size.blocks, two.blocks.size)
    assert.equal(size.bytes, bytes)
    await keep.release(one.root)
    assert.equal(store.usage().pinnedBytes, bytes)
    for (const { cid } of two.blocks.values()) assert.equal(await store.delete(cid), false)
  })

  test('releasing a root keeps the blocks that it shares with another one', async () => {
    const [one, two] = [
      await buildFixture({ a: noise(1, 5000) }),
      await buildFixture({ a: noise(1, 5000), b: 'b' }),
    ]
    const store = createMemoryStore({ bytesMax: 100_000 })
    const keep = pinnedSites(
      store,
      async cid => (one.blocks.get(formatCid(cid)) ?? two.blocks.get(formatCid(cid)))!.bytes,
    )
    await Promise.all([keep.pin(one.root), keep.pin(two.root), keep.pin(two.root)])
    await keep.release(one.root)
    for (const block of two.blocks.values()) assert.equal(await store.delete(block.cid), false)
    assert.equal(await store.delete(one.root), true)
  })
})

describe('after a restart', () => {
  const open = (folder: string): Promise<BlockStore> =>
    openDiskStore({ folder, bytesMax: 1e6, meter: createMeter() })

  test('complete sites are pinned again, and incomplete ones are still fetched', async () => {
    const folder = join(home, 'restart')
    const [whole, holed] = [await site(), await buildFixture({ x: noise(7, 5000) })]
    const wanted = createPinnedRootsFile(join(home, 'wanted.json'))
    assert.deepEqual(await wanted.read(), [])
    const store = await open(folder)
    const get = async (cid: CID): Promise<Uint8Array> =>
      (whole.blocks.get(formatCid(cid)) ?? holed.blocks.get(formatCid(cid)))!.bytes
    const keep = pinnedSites(store, get, wanted)
    await Promise.all([keep.pin(whole.root), keep.pin(holed.root)])

    const lost = [...holed.blocks.keys()][2]!
    await rm(join(folder, 'shards', lost.slice(-3, -1), lost))
    const storeAgain = await open(folder)
    const again = pinnedSites(storeAgain, get, wanted)
    await again.restore()
    assert.equal(again.isComplete(whole.root), true)
    assert.equal(again.isComplete(holed.root), false)
    assert.deepEqual(
      again.roots().pinned.map(formatCid).sort(),
      [whole.root, holed.root].map(formatCid).sort(),
    )
    assert.equal(await storeAgain.delete(whole.root), false)
    assert.equal(await storeAgain.delete(holed.root), false, 'the rest may be the only copy')
    await again.pin(holed.root)
    assert.equal(again.roots().complete.length, 2)
  })

  test('stored files are pinned without a task for each, except those that are denied by now', async () => {
    const tree = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`${i}.txt`, `file ${i}`]))
    const { root, blocks, get } = await buildFixture(tree)
    const store = createMemoryStore({ bytesMax: 1e6 })
    for (const block of blocks.values()) await store.put(block)
    const [denied, ...others] = blocks.values()
    let pauses = 0
    const keep = createPinnedSites({
      ...limits,
      blocks: { getOfSite: get },
      store,
      rootsFile: memoryWanted([formatCid(root)]),
      windowBlocks: 4,
      skips: (_, cid) => cid.equals(denied!.cid),
      pause: async () => void pauses++,
    })
    await keep.restore()
    assert.equal(pauses, 2)
    const bytes = others.reduce((sum, block) => sum + block.bytes.length, 0)
    assert.deepEqual(await keep.pin(root), { blocks: 100, bytes, addedBytes: bytes })
    assert.equal(store.usage().pinnedBytes, bytes)
    assert.equal(await store.delete(denied!.cid), true)
  })

  test('a site is complete only when its blocks and the list of roots are on the disk', async () => {
    const { root, blocks } = await site()
    const full = (): Promise<void> => Promise.reject(new Fault('store/full', 'the disk has no space left'))
    const [store, steps] = [await open(join(home, 'flushed')), [] as string[]]
    let write = full
    let flush = full
    const keep = pinnedSites(
      { ...store, flush: () => flush() },
      async cid => blocks.get(formatCid(cid))!.bytes,
      {
        read: async () => [],
        write: () => write(),
      },
    )
    await assert.rejects(keep.pin(root), { code: 'store/full' })
    write = async () => void steps.push('list')
    await assert.rejects(keep.pin(root), { code: 'store/full' })
    assert.equal(keep.isComplete(root), false)
    flush = async () => void steps.push(`flush of ${store.keys().length} blocks`)
    await keep.pin(root)
    assert.deepEqual(steps, ['list', `flush of ${blocks.size} blocks`])
  })

  test('a damaged list is moved aside and reported, and starts empty', async () => {
    const path = join(home, 'damaged.json')
    for (const text of ['', '{', 'null', '{"version":9,"roots":[]}', '{"version":1,"roots":["x"]}']) {
      await writeFile(path, text)
      const damage = new DamagedFiles(home, silentLog, () => 'rebuildable')
      assert.deepEqual(await createPinnedRootsFile(path, damage).read(), [], text)
      assert.deepEqual(damage.repaired(), ['damaged.json'])
      assert.equal(await readFile(`${path}.damaged`, 'utf8'), text)
    }
    await createPinnedRootsFile(path).write([])
    assert.deepEqual(await createPinnedRootsFile(path).read(), [])
    assert.ok(!(await readdir(home)).some(name => name.endsWith('.half')))
  })
})

test('a start pins the roots of one block without a task for each, and still misses an absent one', async () => {
  const [absent, ...stored] = Array.from({ length: 50 }, (_, i) => blockOf(rawCodec, noise(i, 100)))
  const store = createMemoryStore({ bytesMax: 100_000 })
  for (const block of stored) await store.put(block)
  let tasks = 0
  const keep = createPinnedSites({
    blocks: { getOfSite: () => assert.fail('a start fetches nothing') },
    store,
    rootsFile: memoryWanted([absent!, ...stored].map(({ cid }) => formatCid(cid))),
    windowBlocks: 4,
    pause: async () => void tasks++,
    ...limits,
  })
  await keep.restore()
  assert.equal(tasks, 1)
  assert.deepEqual(
    [absent!, ...stored].map(({ cid }) => keep.bytesOf(formatCid(cid))),
    [undefined, ...stored.map(() => 100)],
  )
  assert.equal(store.usage().pinnedBytes, store.usage().bytes)
})
