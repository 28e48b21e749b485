import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { formatCid } from '../dag/cid.ts'
import { buildFixture, noise } from '../dag/testing-dags.ts'
import { blockPathOf } from './block-files.ts'
import { openDiskStore } from './disk-store.ts'
import { UnreferencedBlocks } from './unreferenced-blocks.ts'

async function openEdge(context: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-unreferenced-'))
  context.after(() => rmSync(folder, { recursive: true, force: true }))
  const options = { bytesMax: 1e7, meter: createMeter(), spareBytes: async () => 1e9 }
  const store = await openDiskStore({ ...options, folder: join(folder, 'blocks') })
  const world = { isSettled: true, isShort: false, now: 0, spared: [] as string[], named: new Set<string>() }
  const start = () =>
    new UnreferencedBlocks({
      folder,
      store,
      named: () => world.named,
      spared: () => world.spared,
      isSettled: () => world.isSettled,
      isShortOfSpace: () => world.isShort,
      now: () => world.now,
    })
  /** All versions have one file in common. */
  const addVersion = async (seed: number) => {
    const { root, blocks } = await buildFixture(
      { docs: { own: noise(seed, 3000) }, logo: noise(99, 500) },
      1000,
    )
    for (const block of blocks.values()) await store.put(block)
    const cids = [...blocks.values()].map(({ cid }) => cid)
    const isWhole = (): boolean => cids.every(cid => store.keys().includes(formatCid(cid)))
    return { root, key: formatCid(root), cids, isWhole }
  }
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return { folder, store, world, start, addVersion, write }
}

const twice = async (blocks: UnreferencedBlocks): Promise<number> =>
  (await blocks.round()) + (await blocks.round())
const listOf = (root: string): string => JSON.stringify({ version: 1, roots: [root] })

test('a released version is deleted in the second round, except what a pinned one shares', async context => {
  const { store, start, addVersion } = await openEdge(context)
  const blocks = start()
  const [dropped, live] = [await addVersion(1), await addVersion(2)]
  for (const { root, cids } of [dropped, live]) for (const cid of cids) store.pin(root, cid)
  assert.equal(await twice(blocks), 0)
  store.unpin(dropped.root)
  assert.equal(await blocks.round(), 0)
  await store.get(dropped.root)
  await blocks.round()
  assert.deepEqual(store.keys().toSorted(), [dropped.key, ...live.cids.map(formatCid)].sort())
  assert.equal(await blocks.round(), 1)
})

test('nothing is deleted unless the edge is settled in both rounds, and until the end', async context => {
  const { world, start, addVersion } = await openEdge(context)
  const blocks = start()
  const version = await addVersion(1)
  world.isSettled = false
  assert.equal(await twice(blocks), 0)
  world.isSettled = true
  assert.equal(await blocks.round(), 0)
  const round = blocks.round()
  world.isSettled = false
  assert.deepEqual([await round, version.isWhole()], [0, true])
})

test('names and saved states keep their blocks, and an offline site until space stays short', async context => {
  const { world, start, addVersion, write } = await openEdge(context)
  const blocks = start()
  const versions = await Promise.all([1, 2, 3, 4, 5].map(addVersion))
  const [named, before, object, offline] = versions.map(({ key }) => key)
  world.named.add(named!)
  write('.backup-upgrade/before/sites.json', listOf(before!))
  write('.backup-upgrade/after-2027/objects/shop.objects.json', listOf(object!))
  write('.backup-upgrade/note.json', '{}')
  world.spared = [offline!]
  const whole = (): boolean[] => versions.map(({ isWhole }) => isWhole())
  await twice(blocks)
  assert.deepEqual(whole(), [true, true, true, true, false])
  for (const isShort of [true, false, true]) {
    world.isShort = isShort
    await blocks.round()
  }
  assert.deepEqual(whole(), [true, true, true, true, false])
  await blocks.round()
  assert.deepEqual(whole(), [true, true, true, false, false])
})

test('a damaged list or folder suspends the deletion', async context => {
  const { folder, start, addVersion, write } = await openEdge(context)
  const blocks = start()
  const { key } = await addVersion(1)
  write('.backup-upgrade/before/sites.json', '{"version"')
  assert.equal(await twice(blocks), 0)
  write('.backup-upgrade/before/sites.json', listOf(key))
  writeFileSync(blockPathOf(join(folder, 'blocks'), key), '')
  assert.equal(await twice(blocks), 0)
})

test('blocks without a pin at the start stay for a week, or until space is short', async context => {
  for (const change of [{ now: 7 * 86_400_000 }, { isShort: true }]) {
    const { store, world, start, addVersion } = await openEdge(context)
    await addVersion(1)
    const blocks = start()
    world.now = 6 * 86_400_000
    assert.equal(await twice(blocks), 0)
    Object.assign(world, change)
    await blocks.round()
    assert.deepEqual(store.keys(), [])
  }
})
