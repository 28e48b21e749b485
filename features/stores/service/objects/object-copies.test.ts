// The copies of objects at several edges, on a virtual clock. The edges share one index.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { ClockHistory } from '../../../../base/clock-history.ts'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../../../base/fault.ts'
import { parseCid } from '../../../../content/dag/cid.ts'
import { PinnedObjects } from '../../../../content/replication/pinned-objects.ts'
import { createMemoryStore } from '../../../../content/store/memory-store.ts'
import { chunksOf, collect } from '../../../../edge/semantics/body.ts'
import { openSqliteStore } from '../../../../services/key-value/io/sqlite-store.ts'
import { ReplicatedValues } from '../../../../services/key-value/replicated-values.ts'
import { TestClock } from '../../../../services/testing-clock.ts'
import { runRequest } from '../embedded/embedded-engine.ts'
import { createInternalKeys } from '../internal-stores.ts'
import { Bucket } from './bucket.ts'
import { ObjectCopies } from './object-copies.ts'

const kib = 1024
const contentOf = (text: string, size = 300 * kib) => ({ size, chunks: chunksOf(Buffer.alloc(size, text)) })

async function openNetwork(names: string) {
  const clock = new TestClock()
  const limits = { bytesMax: 2 ** 24, siteBytesMax: 2 ** 23, now: Date.now }
  const index = await openSqliteStore({ path: ':memory:', onBroken() {}, ...limits })
  const alone = { self: 'a', now: Date.now, edgesOf: () => ['a'], ask: async () => ({}) }
  const values = new ReplicatedValues({ store: index, ...alone })
  const serialise = createKeyedMutex()
  const state = { hasIndex: true, isKnown: true as boolean | undefined, requests: 0, live: new Set<string>() }
  const keys = createInternalKeys(
    async (site, request) => {
      state.requests++
      if (!state.hasIndex) throw new Fault('net/unreachable', 'the index has no leader')
      return serialise(site, () => runRequest({ values, site }, request))
    },
    clock.now,
    async () => state.isKnown,
  )('site')
  const edges = new Map<string, Awaited<ReturnType<typeof start>>>()
  const ranked = (): string[] => [...state.live].sort()
  const reach = (peer: string) => edges.get(peer)!
  const down = new Set<string>()
  async function start(
    self: string,
    disk = { store: createMemoryStore({ bytesMax: 2 ** 24 }), roots: [] as readonly string[] },
  ) {
    const write = async (roots: readonly string[]): Promise<void> => void (disk.roots = roots)
    const pins = new PinnedObjects('site', disk.store, { read: async () => disk.roots, write })
    await pins.restore()
    const copies: ObjectCopies = new ObjectCopies({
      ...{
        pins,
        keys,
        clock,
        date: clock.now,
        bytesMax: 1024 * kib,
        clockHistory: new ClockHistory(clock.now, clock.now),
        onIncomplete() {},
      },
      secretBytes: randomBytes,
      edges: {
        ...{ self, replicasMax: 3, ranked, live: ranked, sources: ranked, copies: () => 2 },
        absent: () => [...edges.keys()].filter(peer => !state.live.has(peer)),
        ask: (peer, request) =>
          down.has(peer)
            ? Promise.reject(new Fault('net/unreachable', 'no connection'))
            : reach(peer).copies.answer(request, self),
        download: async (peer, cid): Promise<Uint8Array> =>
          (await reach(peer).disk.store.get(cid)) ?? Promise.reject(new Fault('content/missing', 'no block')),
      },
    })
    return { disk, copies, bucket: new Bucket(copies, 'files') }
  }
  const join = async (name: string, disk?: Parameters<typeof start>[1]): Promise<void> => {
    edges.set(name, await start(name, disk))
    state.live.add(name)
  }
  for (const name of names) await join(name)
  return {
    state,
    down,
    join,
    at: reach,
    holders: (): string =>
      ranked()
        .filter(name => reach(name).disk.store.usage().blocks > 0)
        .join(''),
    async read(name: string, key: string): Promise<Buffer> {
      const { bucket } = reach(name)
      const found = (await bucket.head(key))!
      const chunks = bucket.read(found, { start: 0, end: found.size }, new AbortController().signal)
      return Buffer.from(await collect(chunks, found.size))
    },
    /** Advances time, ticking each edge eight times. */
    async pass(minutes: number): Promise<void> {
      for (let i = 0; i < 8; i++) {
        await clock.pass(minutes * 7500, minutes * 7500)
        for (const name of ranked()) await reach(name).copies.tick()
      }
    },
    [Symbol.asyncDispose]: async () => void (await index.close()),
  }
}

test('a confirmed object is encrypted, survives its edge, and moves to the edges that replace others', async () => {
  await using network = await openNetwork('bcd')
  await network.at('b').bucket.put('k', contentOf('secret'), {})
  network.state.live.delete('b')
  const { store } = network.at('b').disk
  for (const key of store.keys())
    assert.ok(!Buffer.from((await store.get(parseCid(key)))!).includes('secret'))
  await network.join('e')
  assert.deepEqual(await network.read('e', 'k'), Buffer.alloc(300 * kib, 'secret'))
  assert.ok(network.at('c').copies.isUnshared)
  await network.pass(1)
  assert.equal(network.holders(), 'cde')
  assert.ok(!network.at('c').copies.isUnshared)
  await network.join('a')
  await network.pass(30)
  assert.equal(network.holders(), 'acd')
  assert.ok(!network.at('a').copies.isUnshared)
  for (const name of 'cd') network.state.live.delete(name)
  assert.deepEqual(await network.read('e', 'k'), Buffer.alloc(300 * kib, 'secret'))
})

test('an edge that has left gossip stores objects, also while another edge writes', async () => {
  await using network = await openNetwork('abc')
  network.state.live.delete('c')
  await Promise.all([...'ca'].map(name => network.at(name).bucket.put(name, contentOf(name), {})))
  for (const key of 'ca') assert.deepEqual(await network.read('b', key), Buffer.alloc(300 * kib, key))
})

test('of two edges, one that stops takes copies, and one that is down lets no write succeed', async () => {
  await using network = await openNetwork('ab')
  network.state.live.delete('b')
  await network.at('a').bucket.put('k', contentOf('k'), {})
  network.down.add('b')
  await assert.rejects(
    network.at('a').bucket.put('later', contentOf('x'), {}),
    /no second edge.*do not answer/,
  )
  assert.equal(await network.at('a').bucket.head('later'), undefined)
  await network.pass(30)
  assert.equal(network.holders(), 'a')
  network.state.live.delete('a')
  assert.deepEqual(await network.read('b', 'k'), Buffer.alloc(300 * kib, 'k'))
})

test('the limit of metadata counts bytes', async () => {
  await using network = await openNetwork('ab')
  const put = (v: string) =>
    network.at('a').bucket.put('k', contentOf('k'), { customFields: [{ k: 'a', v }] })
  await put('x'.repeat(8191))
  await assert.rejects(put('漢'.repeat(5000)), /at most 8192 bytes/)
})

test('one copy confirms nothing', async () => {
  await using network = await openNetwork('a')
  await assert.rejects(network.at('a').bucket.put('k', contentOf('x'), {}), /no second edge.*do not answer/)
  assert.equal(await network.at('a').bucket.head('k'), undefined)
  await network.pass(30)
  assert.equal(network.holders(), '')
})

test('nothing is freed without the index, and a restarted edge frees what was deleted meanwhile', async () => {
  await using network = await openNetwork('abc')
  await network.at('a').bucket.put('k', contentOf('x'), {})
  await network.pass(1)
  network.state.hasIndex = false
  await network.pass(600)
  assert.equal(network.holders(), 'abc')
  network.state.hasIndex = true
  network.state.live.delete('c')
  await network.at('a').bucket.delete(['k'])
  await network.pass(2)
  assert.equal(network.holders(), 'ab')
  await network.join('c', network.at('c').disk)
  await network.pass(30)
  assert.equal(network.holders(), '')
})

test('an abandoned upload is freed after a week', async () => {
  await using network = await openNetwork('abc')
  const { bucket } = network.at('a')
  const id = await bucket.beginUpload('k', {})
  await bucket.uploadPart('k', id, 1, contentOf('x'))
  await network.pass(6 * 1440)
  assert.equal(network.holders(), 'abc')
  await network.pass(2 * 1440)
  assert.equal(network.holders(), '')
  await assert.rejects(bucket.completeUpload('k', id, []), /does not exist/)
})

test('the quota also holds outside the replicas, and a delete makes room at once', async () => {
  await using network = await openNetwork('abcd')
  await network.at('a').bucket.put('first', contentOf('x', 900 * kib), {})
  await network.pass(1)
  const { bucket } = network.at('d')
  await assert.rejects(bucket.put('second', contentOf('y'), {}), /exceed their limit/)
  await bucket.delete(['first'])
  await bucket.put('second', contentOf('y'), {})
  assert.deepEqual(await network.read('b', 'second'), Buffer.alloc(300 * kib, 'y'))
})

test('a deleted object of one byte takes no other one with it', async () => {
  await using network = await openNetwork('ab')
  const { bucket, copies } = network.at('a')
  const roots = new Set<string>()
  // A byte has 256 encrypted forms, so 60 of these would hardly all differ.
  for (let i = 0; i < 60; i++) {
    roots.add((await copies.write(contentOf('1', 1))).root)
    if (i % 15 === 14) await network.pass(30)
  }
  assert.equal(roots.size, 60)
  for (const key of ['kept', 'deleted']) await bucket.put(key, contentOf('1', 1), {})
  await bucket.delete(['deleted'])
  await network.pass(30)
  assert.equal(`${await network.read('b', 'kept')}`, '1')
})

test('an edge that has lost its list of parts pins them again', async () => {
  await using network = await openNetwork('ab')
  const { parts } = (await network.at('a').bucket.put('k', contentOf('x'), {}))!
  const { store } = network.at('a').disk
  const restarted = createMemoryStore({ bytesMax: 2 ** 24 })
  for (const cid of store.keys().map(parseCid)) await restarted.put({ cid, bytes: (await store.get(cid))! })
  network.state.live.delete('b')
  await network.join('a', { store: restarted, roots: [] })
  network.state.hasIndex = false
  await network.pass(1)
  assert.ok(network.at('a').copies.awaitsIndex)
  network.state.hasIndex = true
  await network.pass(1)
  assert.deepEqual(network.at('a').disk.roots, [parts[0]!.root])
  assert.ok(!network.at('a').copies.awaitsIndex)
})

test('edges that have only opened a bucket do not create its index', async () => {
  await using network = await openNetwork('abc')
  network.state.isKnown = undefined
  await network.pass(1)
  assert.ok(network.at('a').copies.awaitsIndex)
  network.state.isKnown = false
  await network.pass(120)
  assert.ok(!network.at('a').copies.awaitsIndex)
  assert.equal(network.state.requests, 0)
})

test('the writer creates the index before another edge gets a part', async () => {
  await using network = await openNetwork('abc')
  network.state.isKnown = false
  await network.at('c').copies.write(contentOf('x'))
  assert.equal(network.state.requests, 1)
})

test('new replicas that find no index do not make the former ones delete their parts', async () => {
  await using network = await openNetwork('de')
  await network.at('d').bucket.put('k', contentOf('x'), {})
  network.state.isKnown = false
  for (const name of 'abc') await network.join(name)
  await network.pass(120)
  assert.equal(network.holders(), 'de')
  network.state.isKnown = true
  await network.pass(30)
  assert.equal(network.holders(), 'abc')
})
