import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { CID } from 'multiformats/cid'
import { utf8 } from '../../base/bytes.ts'
import { ClockHistory } from '../../base/clock-history.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { createMeter } from '../../base/meter.ts'
import { buildDirectory, buildFile } from '../dag/build-dag.ts'
import { formatCid, parseCid } from '../dag/cid.ts'
import { createMemoryStore } from '../store/memory-store.ts'
import { createPinnedSites } from './pinned-sites.ts'
import { createReplicationController, type ReplicationController } from './replication-controller.ts'
import { UnreferencedSites } from './unreferenced-sites.ts'

/** A site of one file in its own store, as a provider would send it. */
async function site(text: string): Promise<{ root: CID; blocks: Map<string, Uint8Array> }> {
  const blocks = new Map<string, Uint8Array>()
  const sink = ({ cid, bytes }: { cid: CID; bytes: Uint8Array }): void => {
    blocks.set(formatCid(cid), bytes)
  }
  async function* pieces(): AsyncGenerator<Uint8Array> {
    yield utf8(text)
  }
  const file = await buildFile(pieces(), sink)
  const { cid } = await buildDirectory([{ name: 'index.html', ...file }], sink)
  return { root: cid, blocks }
}

function createSetup(
  network: Map<string, Uint8Array>,
  bytesMax = 1_000_000,
  siteBytesMax = bytesMax,
  startDelayMs = 0,
) {
  const store = createMemoryStore({ bytesMax })
  const named = new Set<string>()
  const duties = new Set<string>()
  const lines: string[] = []
  const meter = createMeter()
  const world = { hasOtherCopies: true, mayRelease: true, clockErrorMs: 0, now: 0 }
  const blocks = {
    getOfSite: async (cid: CID): Promise<Uint8Array> => {
      const bytes = (await store.get(cid)) ?? network.get(formatCid(cid))
      if (bytes === undefined) throw new Fault('content/missing', 'no holder')
      return bytes
    },
  }
  const wanted = { read: async () => [], write: async () => {} }
  const keptSites = createPinnedSites({
    blocks,
    store,
    rootsFile: wanted,
    windowBlocks: 4,
    blocksMax: 100,
    bytesMax: siteBytesMax,
  })
  const replication: ReplicationController = createReplicationController({
    pinnedSites: keptSites,
    store,
    named,
    assigned: {
      has: root => named.has(root) && duties.has(root),
      [Symbol.iterator]: () => duties.intersection(named).values(),
    },
    announce: (root, isComplete) => lines.push(`${isComplete ? '+' : '~'}${root}`),
    retract: root => lines.push(`-${root}`),
    hasOtherCopies: async () => world.hasOtherCopies,
    mayRelease: () => world.mayRelease,
    clockHistory: new ClockHistory(
      () => world.now,
      () => world.now + world.clockErrorMs,
    ),
    uploadTtlMs: 1000,
    unreferencedTtlMs: 100,
    startDelayMs,
    retryMs: 10,
    meter,
  })
  const turn = async (now: number): Promise<void> => {
    world.now = now
    replication.reconcile(now)
    await replication.idle()
  }
  return { store, named, duties, log: lines, keptSites, replication, turn, meter, world }
}

const dayMs = 86_400_000

describe('a live site', () => {
  async function stored(bytesMax?: number) {
    const { root, blocks } = await site('the only copy')
    const setup = createSetup(blocks, bytesMax)
    const key = formatCid(root)
    setup.named.add(key)
    setup.duties.add(key)
    await setup.turn(0)
    return { ...setup, key, isHere: () => setup.keptSites.isComplete(root) }
  }

  test('stays and is announced after a reassignment, until enough other edges have it', async () => {
    const { duties, world, turn, isHere, log, key } = await stored()
    world.hasOtherCopies = false
    duties.clear()
    for (const now of [1, 1000, 30 * dayMs]) await turn(now)
    assert.deepEqual([isHere(), log.at(-1)], [true, `+${key}`])
    world.hasOtherCopies = true
    await turn(31 * dayMs)
    assert.deepEqual([isHere(), log.at(-1)], [false, `-${key}`])
  })

  test('stays while the edge cannot trust its clock, its names or its disk', async () => {
    for (const lost of ['duties', 'named'] as const) {
      const setup = await stored()
      setup.world.mayRelease = false
      setup[lost].clear()
      for (const now of [1, 1000, 30 * dayMs]) await setup.turn(now)
      assert.equal(setup.isHere(), true, lost)
      setup.world.mayRelease = true
      await setup.turn(31 * dayMs)
      assert.equal(setup.isHere(), false, lost)
    }
  })

  test('stays for a week if it expires by a jump of the clock', async () => {
    const { named, world, turn, isHere } = await stored()
    world.clockErrorMs = 100 * dayMs
    await turn(1)
    named.clear()
    for (const now of [60_000, 6 * dayMs]) await turn(now)
    assert.equal(isHere(), true)
    await turn(8 * dayMs)
    assert.equal(isHere(), false)
  })

  test('stays if the edge starts without its name: for a day in a store that is nearly full', async () => {
    const { root, blocks } = await site('restored')
    const bytes = [...blocks.values()].reduce((sum, { length }) => sum + length, 0)
    const { keptSites: pinnedSites, store, named } = createSetup(blocks, bytes + 1)
    await pinnedSites.pin(root)
    const unreferenced = new UnreferencedSites({ pinnedSites, store, named, unreferencedTtlMs: 100 })
    for (const now of [0, 1000, dayMs - 1]) unreferenced.update(now, true)
    assert.equal(unreferenced.has(formatCid(root)), true)
    unreferenced.update(dayMs, true)
    assert.equal(unreferenced.has(formatCid(root)), false)
  })
})

describe('the replication controller', () => {
  test('assigned sites are held while a name points at them', async () => {
    const { root, blocks } = await site('one')
    const key = formatCid(root)
    const { named, duties, log: messages, keptSites, turn, store } = createSetup(blocks)
    named.add(key)
    await turn(0)
    assert.equal(keptSites.isComplete(root), false)
    duties.add(key)
    await turn(1)
    assert.equal(keptSites.isComplete(root), true)
    assert.deepEqual(messages, [`~${key}`, `+${key}`])
    await turn(2)
    assert.equal(messages.length, 2)
    named.delete(key)
    await turn(3)
    await turn(102)
    assert.equal(keptSites.isComplete(root), true, 'who began to read this version reads it to its end')
    await turn(103)
    assert.equal(keptSites.isComplete(root), false)
    assert.deepEqual(messages, [`~${key}`, `+${key}`, `-${key}`])
    assert.equal(store.usage().pinnedBytes, 0)
  })

  test('a site that lost a block is fetched again and not announced as complete meanwhile', async () => {
    const { root, blocks } = await site('rot')
    const key = formatCid(root)
    const { named, duties, log, keptSites, turn, store } = createSetup(blocks)
    named.add(key)
    duties.add(key)
    await turn(0)
    store.unpin(root)
    await store.delete(root)
    keptSites.blockLost(root)
    assert.equal(keptSites.isComplete(root), false)
    await turn(1)
    assert.equal(keptSites.isComplete(root), true)
    assert.equal(await store.has(root), true)
    assert.deepEqual(log, [`~${key}`, `+${key}`, `~${key}`, `+${key}`])
  })

  test('an authorised site is held before a name points at it, until the grace period ends', async () => {
    const { root, blocks } = await site('two')
    const { log: logged, keptSites, replication, turn } = createSetup(blocks)
    await replication.holdUploaded(root, 0)
    assert.equal(keptSites.isComplete(root), true)
    await turn(999)
    assert.equal(logged.length, 2)
    await turn(1000)
    assert.equal(keptSites.isComplete(root), false)
  })

  test('an upload is held while it continues, and released if it never ends', async () => {
    const { root, blocks } = await site('seven')
    const { store, keptSites, replication, turn } = createSetup(new Map())
    const cids = [...blocks.keys()].map(cid => parseCid(cid))
    const send = async (cid: CID, now: number): Promise<void> => {
      await store.put({ cid, bytes: blocks.get(formatCid(cid))! })
      replication.blockUploaded(root, cid, now)
    }
    await send(cids[0]!, 0)
    await turn(999)
    assert.ok(store.usage().pinnedBytes > 0)
    await turn(1000)
    assert.equal(store.usage().pinnedBytes, 0)

    for (const cid of cids) await send(cid, 1000)
    const allBytes = store.usage().pinnedBytes
    await replication.holdUploaded(root, 1500)
    await turn(2499)
    assert.equal(keptSites.isComplete(root), true)
    assert.equal(store.usage().pinnedBytes, allBytes, 'of what is kept nothing was let go of with the upload')
    await turn(2500)
    assert.equal(store.usage().pinnedBytes, 0)
  })

  test('a site that is read is held while a name points at it and half of the store is free', async () => {
    const { root, blocks } = await site('three')
    const key = formatCid(root)
    const { named, keptSites, replication, turn } = createSetup(blocks)
    replication.siteRequested(key)
    await turn(0)
    assert.equal(keptSites.isComplete(root), false)
    named.add(key)
    replication.siteRequested(key)
    await turn(1)
    assert.equal(keptSites.isComplete(root), true)
    named.clear()
    await turn(2)
    await turn(102)
    assert.equal(keptSites.isComplete(root), false)

    const other = await site('four')
    const full = createSetup(new Map([...blocks, ...other.blocks]), 100)
    full.named.add(key).add(formatCid(other.root))
    full.duties.add(key)
    await full.turn(0)
    full.replication.siteRequested(formatCid(other.root))
    await full.turn(1)
    assert.equal(full.keptSites.isComplete(other.root), false)
  })

  test('cached sites give way to assigned ones, and are released if they do not fit', async () => {
    const [visited, due] = [await site('read by one'), await site('of this edge')]
    const [visitedKey, dueKey] = [formatCid(visited.root), formatCid(due.root)]
    const bytes = [...visited.blocks.values()].reduce((sum, { length }) => sum + length, 0)
    const both = new Map([...visited.blocks, ...due.blocks])
    const tight = createSetup(both, 1.5 * bytes)
    tight.named.add(visitedKey).add(dueKey)
    tight.replication.siteRequested(visitedKey)
    await tight.turn(0)
    assert.equal(tight.keptSites.isComplete(visited.root), true)
    tight.duties.add(dueKey)
    for (const now of [1, 2, 12]) await tight.turn(now)
    assert.equal(tight.keptSites.isComplete(due.root), true)
    assert.equal(tight.keptSites.isComplete(visited.root), false)

    const tiny = createSetup(both, 0.5 * bytes)
    tiny.named.add(visitedKey)
    tiny.replication.siteRequested(visitedKey)
    for (const now of [0, 20, 40]) await tiny.turn(now)
    assert.equal(tiny.meter.read()['replication.failed.store/full'], 1)
    assert.equal(tiny.keptSites.isPinned(visitedKey), false)
  })

  test('an unreferenced site is held for a while, unless three quarters of the store are pinned', async () => {
    const { root, blocks } = await site('six')
    const key = formatCid(root)
    const bytes = [...blocks.values()].reduce((sum, { length }) => sum + length, 0)
    const tight = createSetup(blocks, 1.2 * bytes)
    tight.named.add(key)
    tight.duties.add(key)
    await tight.turn(0)
    assert.equal(tight.keptSites.isComplete(root), true)
    tight.named.delete(key)
    await tight.turn(1)
    assert.equal(tight.keptSites.isComplete(root), false)

    const { named, duties, keptSites, turn } = createSetup(blocks)
    named.add(key)
    duties.add(key)
    await turn(0)
    named.delete(key)
    await turn(1)
    named.add(key)
    await turn(2)
    duties.delete(key)
    await turn(3)
    assert.equal(keptSites.isComplete(root), false, 'another edge has it now')
  })

  test('sites without a provider do not prevent the fetching of others', async () => {
    const lost = await Promise.all(['lost 1', 'lost 2', 'lost 3'].map(site))
    const { root, blocks } = await site('found')
    const { named, duties, keptSites, turn } = createSetup(blocks)
    for (const one of [...lost.map(({ root }) => root), root]) {
      named.add(formatCid(one))
      duties.add(formatCid(one))
    }
    await turn(0)
    await turn(1)
    assert.equal(keptSites.isComplete(root), true)
  })

  test('many sites without a provider do not use up the fetches of others', async () => {
    const lost = await Promise.all(Array.from({ length: 20 }, (_, i) => site(`lost ${i}`)))
    const { root, blocks } = await site('new')
    const { named, duties, keptSites, replication } = createSetup(blocks)
    const assign = (cid: CID): void => {
      named.add(formatCid(cid))
      duties.add(formatCid(cid))
    }
    for (const { root } of lost) assign(root)
    // Two fetches at a time, each of which takes as long as the first pause.
    let now = 0
    const turn = async (): Promise<void> => {
      replication.reconcile((now += 10))
      await replication.idle()
    }
    for (let i = 0; i < 30; i++) await turn()
    assign(root)
    await turn()
    assert.equal(keptSites.isComplete(root), true)
  })

  test('a new version is fetched after a delay', async () => {
    const { root, blocks } = await site('new')
    const { named, duties, turn, keptSites } = createSetup(blocks, 1_000_000, 1_000_000, 100)
    named.add(formatCid(root))
    duties.add(formatCid(root))
    for (const [now, isComplete] of [
      [5, false],
      [104, false],
      [105, true],
    ] as const) {
      await turn(now)
      assert.equal(keptSites.isComplete(root), isComplete, `${now}`)
    }
  })

  test('an assigned site above the size limit is not fetched again', async () => {
    const { root, blocks } = await site('large '.repeat(1000))
    const { named, duties, turn, meter, store } = createSetup(blocks, 1_000_000, 1000)
    named.add(formatCid(root))
    duties.add(formatCid(root))
    for (const now of [0, 10, 1_000_000]) await turn(now)
    assert.equal(meter.read()['replication.failed.bytes/too-large'], 1)
    assert.equal(store.usage().pinnedBytes, 0)
  })

  test('a site without a provider is tried again after a pause, and announced when it is complete', async () => {
    const { root, blocks } = await site('five')
    const key = formatCid(root)
    const network = new Map<string, Uint8Array>()
    const { named, duties, log, turn, meter, replication } = createSetup(network)
    named.add(key)
    duties.add(key)
    await turn(0)
    await turn(9)
    assert.equal(meter.read()['replication.failed.content/missing'], 1)
    await turn(10)
    assert.equal(meter.read()['replication.failed.content/missing'], 2)
    assert.deepEqual(log, [])
    for (const [cid, bytes] of blocks) network.set(cid, bytes)
    await turn(30)
    assert.deepEqual(log, [`~${key}`, `+${key}`])
    await assert.rejects(replication.holdUploaded((await site('six')).root, 0), (e: unknown) =>
      isFault(e, 'content/missing'),
    )
  })
})

test('an edge is not settled during an upload, or while it lacks a part of an assigned site', async () => {
  const { root, blocks } = await site('opening hours')
  const network = new Map<string, Uint8Array>()
  const { replication, named, duties, turn } = createSetup(network)
  replication.uploadBegun(root, 0)
  await turn(999)
  assert.equal(replication.isSettled(), false)
  await turn(1000)
  assert.equal(replication.isSettled(), true)
  for (const roots of [named, duties]) roots.add(formatCid(root))
  assert.equal(replication.isSettled(), false)
  await turn(1001)
  assert.equal(replication.isSettled(), false)
  for (const [cid, bytes] of blocks) network.set(cid, bytes)
  await turn(2000)
  assert.equal(replication.isSettled(), true)
})
