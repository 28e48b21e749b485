// The waits of the first visitor of an edge that lacks a site: the real pipeline, with providers in virtual time.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { cidOf, formatCid, rawCodec } from '../content/dag/cid.ts'
import { buildFixture, noise } from '../content/dag/testing-dags.ts'
import { createIngress } from '../edge/ingress.ts'
import { chunksOf, collect } from '../edge/semantics/body.ts'
import { request } from '../edge/transcripts/testing-sites.ts'
import { filesOver } from '../services/content/served-content.ts'
import { type Behaviour, type ContentWorldOptions, createContentWorld } from '../sim/content/content-world.ts'
import { VirtualClock } from '../sim/content/virtual.ts'

const rttMs = 100
const files = (count: number, bytes: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`${i}.jpg`, noise(bytes + i, bytes)]))
const shop = {
  'index.html': noise(1, 20_000),
  'other.html': noise(2, 20_000),
  _headers: '/*\n  X-Shop: yes\n',
  assets: { 'style.css': noise(3, 30_000), 'app.js': noise(4, 90_000) },
  pictures: { 'top.jpg': noise(5, 400_000), ...files(24, 10_000) },
}
const holders = (...all: Behaviour[]) =>
  all.map((behaviour, i) => ({ id: `${i}`, rttMs: rttMs + i, bytesPerMs: 1e9, isWarm: true, behaviour }))

async function openEdge(
  tree: Parameters<typeof buildFixture>[0],
  options: Partial<ContentWorldOptions> = {},
) {
  const clock = new VirtualClock()
  const site = await buildFixture(tree, 256 * 1024)
  const usual = { providers: holders('honest'), lookUpMs: 0, supportsCar: true, mayPreload: () => true }
  const world = createContentWorld({ clock, site, ...usual, ...options })
  const { blocks, meter } = world
  const ingress = createIngress({
    suffixes: ['inxt'],
    ownHosts: [],
    routes: {},
    meter,
    sites: { find: () => ({ root: formatCid(site.root), sequence: 1 }) },
    content: { ...filesOver({ blocks, replication: { siteRequested() {} } }), block: async () => undefined },
  })
  const durationMs = async (task: Promise<unknown>): Promise<number> => {
    const startedAt = clock.now()
    await clock.run(task, undefined, () => setImmediate())
    return clock.now() - startedAt
  }
  const get = async (target: string): Promise<void> => {
    const { status, body } = await ingress(request({ target }))
    assert.equal(status, 200)
    await collect(chunksOf(body!), 1_000_000)
  }
  return {
    ...world,
    clock,
    root: site.root,
    /** Edges do this when a name changes. */
    fetchRoot: () => durationMs(blocks.get(site.root)),
    visitMs: (...targets: string[]) => durationMs(Promise.all(targets.map(get))),
    pause: (ms: number) => durationMs(clock.wait(ms)),
    has: async (bytes: Uint8Array) => (await blocks.local(cidOf(rawCodec, bytes))) !== undefined,
  }
}

/** Counts for the page, its files, and the picture that its style sheet names. The visitor is `rttMs` away too. */
async function roundTrips(edge: Awaited<ReturnType<typeof openEdge>>): Promise<number[]> {
  const pictures = Array.from({ length: 24 }, (_, i) => `/pictures/${i}.jpg`)
  const counts: number[] = []
  for (const targets of [
    ['/'],
    ['/assets/style.css', '/assets/app.js', ...pictures],
    ['/pictures/top.jpg'],
  ]) {
    counts.push(Math.round((await edge.visitMs(...targets)) / rttMs))
    await edge.pause(rttMs)
  }
  return counts
}

describe('round trips in sequence', () => {
  test('a page with rules and 27 files waits for two, and needs five requests', async () => {
    const edge = await openEdge(shop)
    await edge.fetchRoot()
    assert.deepEqual([await roundTrips(edge), edge.requests() - 1], [[1, 1, 0], 5])
  })

  test('without the root block, the rules cost one more, and the files one less', async () => {
    assert.deepEqual(await roundTrips(await openEdge(shop)), [2, 0, 0])
  })

  test('the start page of a deep folder takes one', async () => {
    const edge = await openEdge({ a: { b: { c: shop } } })
    assert.equal(Math.round((await edge.visitMs('/a/b/c/')) / rttMs), 1)
  })

  test('a sole holder is as quick if it is the first responsible edge', async () => {
    const edge = await openEdge(shop, { responsible: ['0'] })
    await edge.fetchRoot()
    assert.deepEqual(await roundTrips(edge), [1, 1, 0])
  })
})

describe('preloading', () => {
  test('leaves out other pages, large files and folders, and refused blocks', async () => {
    const large = { film: noise(6, 5_000_000), many: files(300, 100) }
    const refused = cidOf(rawCodec, shop.assets['app.js'])
    const edge = await openEdge({ ...shop, ...large }, { mayPreload: (_, cid) => !cid.equals(refused) })
    await edge.visitMs('/')
    await edge.pause(10_000)
    assert.ok(await edge.has(shop.assets['style.css']))
    const chunk = large.film.subarray(0, 256 * 1024)
    for (const bytes of [shop['other.html'], chunk, large.many['0.jpg']!, shop.assets['app.js']])
      assert.equal(await edge.has(bytes), false)
  })

  test('is not used for a near holder', async () => {
    const edge = await openEdge(shop, { providers: [{ ...holders('honest')[0]!, rttMs: 2 }] })
    await edge.visitMs('/')
    await edge.pause(10_000)
    assert.equal(await edge.has(shop.assets['style.css']), false)
  })

  for (const behaviour of ['silent', 'trickling', 'mismatched', 'refusing'] as const)
    test(`from a holder that turns ${behaviour} delays a file by under 3 s`, async () => {
      const providers = holders('honest', 'honest')
      const edge = await openEdge(shop, { providers })
      await edge.fetchRoot()
      await edge.visitMs('/')
      providers[0]!.behaviour = behaviour
      const ms = await edge.visitMs('/assets/app.js')
      assert.ok(ms < 3000, `${ms} ms`)
    })
})

describe('with a healthy holder, a response takes under 15 s', () => {
  const tree = { a: { b: { 'file.bin': noise(7, 250_000) } } }

  for (const behaviour of ['silent', 'trickling'] as const)
    for (const count of [3, 6, 7])
      test(`behind ${count} ${behaviour} ones`, async () => {
        const edge = await openEdge(tree, { providers: holders(...Array(count).fill(behaviour), 'honest') })
        const ms = await edge.visitMs('/a/b/file.bin')
        assert.ok(ms < 15_000, `${ms} ms`)
      })

  test('behind three silent responsible edges', async () => {
    const providers = holders('silent', 'silent', 'silent', 'honest')
    const edge = await openEdge(tree, { providers, responsible: ['0', '1', '2'] })
    const ms = await edge.visitMs('/a/b/file.bin')
    assert.ok(ms < 15_000, `${ms} ms`)
  })

  test('behind 100 blocks of downloads', async () => {
    const others = files(100, 20_000)
    const providers = [{ ...holders('honest')[0]!, bytesPerMs: 100 }]
    const edge = await openEdge({ page: 'Hello', others }, { providers, supportsCar: false })
    for (const bytes of Object.values(others))
      void edge.blocks.get(cidOf(rawCodec, bytes), { root: edge.root })
    const ms = await edge.visitMs('/page')
    assert.ok(ms < 15_000, `${ms} ms`)
  })

  for (const afterMs of [5000, 100_000])
    test(`if it recovers after a slow one has been sending for ${afterMs} ms`, async () => {
      const providers = holders('trickling', 'refusing')
      const edge = await openEdge(tree, { providers })
      edge.clock.after(afterMs, () => (providers[1]!.behaviour = 'honest'))
      const ms = (await edge.visitMs('/a/b/file.bin')) - afterMs
      assert.ok(ms < 15_000, `${ms} ms`)
    })
})
