import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { Wallet } from 'ethers'
import type { CID } from 'multiformats/cid'
import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import type { RouteDefinition } from '../../base/api/route.ts'
import { utf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { createMeter } from '../../base/meter.ts'
import { type Block, blockOf } from '../../content/dag/block.ts'
import { writeCar } from '../../content/dag/car.ts'
import { formatCid, rawCodec } from '../../content/dag/cid.ts'
import { buildFixture, collect, type Fixture, noise } from '../../content/dag/testing-dags.ts'
import { createPinnedSites } from '../../content/replication/pinned-sites.ts'
import { createReplicationController } from '../../content/replication/replication-controller.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import { createMemoryStore } from '../../content/store/memory-store.ts'
import type { TestRequest } from '../../edge/testing-routes.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { Roster } from '../../registry-contract/names/roster.ts'
import { encodeGrant, grantText } from '../../registry-contract/signed/upload-grant.ts'
import { accessFor } from '../../services/access/io/testing-access.ts'
import { ContentRights, type ContentRightsOptions } from '../../services/privacy/content-rights.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import type { VisitsOptions } from '../../services/usage/visits-routes.ts'
import { createRoutes } from './edge-api.ts'

const owner = Wallet.createRandom()
const delegate = Wallet.createRandom()
const graceMs = 1000
const siteBytesMax = 10_000
/** Blocks that are being fetched when the limit is reached. */
const windowBytes = 5000
const now = Date.UTC(2026, 10, 23)
const nothing = new Set<string>()
/** Time to collect the status of a large network. */
const statusMs = 10

/** One edge, whose clock stands at `at`, and what others hold. */
function openEdge(
  bytesMax = 1_000_000,
  access = accessFor(() => [owner, delegate]),
  storeBytesMax = bytesMax,
) {
  const store = createMemoryStore({ bytesMax })
  const elsewhere = new Map<string, Block>()
  let fetchedBytes = 0
  const get = async (cid: CID): Promise<Uint8Array> => {
    const here = await store.get(cid)
    if (here !== undefined) return here
    const bytes = elsewhere.get(formatCid(cid))?.bytes
    if (bytes === undefined) throw new Fault('content/missing', 'no holder')
    fetchedBytes += bytes.length
    return bytes
  }
  const wanted = { read: async () => [], write: async () => {} }
  const keptSites = createPinnedSites({
    blocks: { getOfSite: get },
    store,
    rootsFile: wanted,
    windowBlocks: 4,
    blocksMax: 1000,
    bytesMax: siteBytesMax,
  })
  const replication = createReplicationController({
    hasOtherCopies: async () => true,
    pinnedSites: keptSites,
    store,
    uploadTtlMs: graceMs,
    named: nothing,
    assigned: nothing,
    unreferencedTtlMs: 100,
    startDelayMs: 0,
    retryMs: 10,
    announce() {},
    retract() {},
    meter: createMeter(),
  })
  const lookUp = async (): Promise<never[]> => {
    edge.lookups++
    return []
  }
  const edge = {
    at: 0,
    lookups: 0,
    refusals: 0,
    statusReads: 0,
    store,
    elsewhere,
    replication,
    pinned: () => store.usage().pinnedBytes,
    fetchedBytes: () => fetchedBytes,
    post,
    send,
    read,
  }
  const routes = createRoutes({
    store,
    replication,
    siteBytesMax,
    storeBytesMax,
    uploadTtlMs: graceMs,
    blocks: store as unknown as Blocks,
    access,
    rights: new ContentRights({ isUnlimited: () => true, blocksMax: 1 } as unknown as ContentRightsOptions),
    preview: async (name, root) => ({ name, root, expiresAt: now + 1000 }),
    isUnauthenticated: async () => false,
    viewOf: async () => undefined,
    isInView: () => false,
    seesDetails: () => true,
    visits: {} as VisitsOptions,
    status: () => {
      edge.at += statusMs
      return { names: ++edge.statusReads } as EdgeStatus
    },
    usage: {
      read: () => assert.fail('nobody asks'),
      days: () => [],
      readVisitors: () => undefined,
      *readInSteps() {},
    },
    trafficDetails: { read: () => assert.fail('nobody asks'), days: () => [], *readInSteps() {} },
    functionLog: () => assert.fail('nobody asks'),
    isPublic: async () => true,
    holders: lookUp,
    records: lookUp,
    invite() {},
    onStoreFull: () => edge.refusals++,
    now: () => now,
    steadyNow: () => edge.at,
  })
  async function post(
    route: RouteDefinition,
    name: string,
    root: CID,
    body: Uint8Array,
    signer = owner,
  ): Promise<unknown> {
    const terms = { name, root: formatCid(root), untilAt: now + 60_000 }
    const signature = await signer.signMessage(grantText(terms))
    return send(route, encodeGrant({ ...terms, signature }), body, '192.0.2.1')
  }
  function send(route: RouteDefinition, authorization: string, body: Uint8Array, client: string) {
    return callRoute(routes, route, { authorization, body, client })
  }
  function read(route: RouteDefinition, request: TestRequest) {
    return callRoute(routes, route, request)
  }
  return edge
}

type Edge = ReturnType<typeof openEdge>

async function publish(edge: Edge, name: string, { root, blocks }: Fixture): Promise<void> {
  const cids = [...blocks.keys()]
  const { missing } = (await edge.post(publisherApi.missing, name, root, utf8(JSON.stringify({ cids })))) as {
    missing: string[]
  }
  const lacking = missing.map(cid => blocks.get(cid)!)
  if (lacking.length > 0)
    await edge.post(publisherApi.blocks, name, root, await collect(writeCar([root], lacking)))
  await edge.post(publisherApi.complete, name, root, utf8('{}'))
}

/** Builds a site of `count` files of 1000 bytes. The first `common` files are the same in all sites. */
const site = (number: number, count: number, common = 0): Promise<Fixture> =>
  buildFixture(
    Object.fromEntries(
      Array.from({ length: count }, (_, i) => [`${i}`, noise(i < common ? i : 1000 * number + i, 1000)]),
    ),
  )

const refused = (error: unknown): boolean => isFault(error, 'publish/refused') && /in 1 s/.test(error.hint)
const tooLarge = (error: unknown): boolean => isFault(error, 'bytes/too-large')

describe('what one name may bring to an edge', () => {
  test('the roots of a name can use the space of two sites in each grace period', async () => {
    const edge = openEdge()
    for (const number of [1, 2]) await publish(edge, 'one', await site(number, 9))
    await assert.rejects(publish(edge, 'one', await site(3, 9)), refused)
    await publish(edge, 'other', await site(4, 9))
    assert.ok(edge.pinned() < 4 * siteBytesMax, `${edge.pinned()}`)
    edge.at = graceMs
    edge.replication.reconcile(edge.at)
    await edge.replication.idle()
    await publish(edge, 'one', await site(5, 9))
  })

  test('a version that does not fit into the store is refused by name, and published sites stay', async () => {
    const edge = openEdge(12_000)
    const first = await site(1, 9)
    await publish(edge, 'one', first)
    await assert.rejects(publish(edge, 'two', await site(2, 9)), {
      code: 'store/full',
      hint: /can raise store.bytesMax\. .*--drop-earlier.*content.uploadTtlMs/,
    })
    assert.equal(edge.refusals, 1)
    for (const { cid } of first.blocks.values()) assert.ok(await edge.store.has(cid))
  })

  test('a store that its disk has made smaller does not blame the setting', async () => {
    const edge = openEdge(12_000, undefined, 1_000_000)
    await publish(edge, 'one', await site(1, 9))
    await assert.rejects(publish(edge, 'two', await site(2, 9)), { hint: /can free space on its disk\./ })
  })

  test('one root brings one site, in however many pieces', async () => {
    const edge = openEdge()
    const { root, blocks } = await site(1, 12)
    await assert.rejects(async () => {
      for (const block of blocks.values())
        await edge.post(publisherApi.blocks, 'one', root, await collect(writeCar([root], [block])))
    }, tooLarge)
    assert.ok(edge.pinned() <= siteBytesMax)
  })

  test('frequent publications with small changes are not throttled', async () => {
    const edge = openEdge()
    for (let version = 0; version < 6; version++) {
      edge.at += graceMs / 100
      await publish(edge, 'one', await site(version, 9, 8))
    }
  })

  test('a site that went for want of room can be uploaded again', async () => {
    const edge = openEdge()
    const specimen = await site(1, 9)
    for (let time = 0; time < 3; time++) {
      await publish(edge, 'one', specimen)
      edge.at += graceMs
      edge.replication.reconcile(edge.at)
      await edge.replication.idle()
      for (const { cid } of specimen.blocks.values()) assert.equal(await edge.store.delete(cid), true)
    }
  })

  test('what it has fetched counts as well, and two roots are fetched at once', async () => {
    const edge = openEdge()
    const sites = await Promise.all([1, 2, 3, 4].map(number => site(number, 9)))
    for (const { blocks } of sites) for (const [key, block] of blocks) edge.elsewhere.set(key, block)
    const hold = (number: number) => edge.post(publisherApi.hold, 'one', sites[number]!.root, utf8('{}'))
    const asked = await Promise.allSettled([hold(0), hold(1), hold(2)])
    assert.equal(asked.filter(({ status }) => status === 'fulfilled').length, 2)
    const complete = (number: number) =>
      edge.post(publisherApi.complete, 'one', sites[number]!.root, utf8('{}'))
    await Promise.all([complete(0), complete(1)])
    for (const number of [2, 3]) await assert.rejects(complete(number), refused)
    assert.ok(edge.pinned() <= 2 * siteBytesMax, `${edge.pinned()}`)
    assert.ok(edge.fetchedBytes() < 2 * siteBytesMax + windowBytes, `${edge.fetchedBytes()}`)
  })

  test('the fetch of a root ends when it exceeds the size of a site', async () => {
    const edge = openEdge()
    const { root, blocks } = await site(1, 200)
    for (const [key, block] of blocks) edge.elsewhere.set(key, block)
    await assert.rejects(edge.post(publisherApi.complete, 'one', root, utf8('{}')), tooLarge)
    assert.ok(edge.fetchedBytes() < siteBytesMax + windowBytes, `${edge.fetchedBytes()}`)
    assert.equal(edge.pinned(), 0)
  })

  test('a fetch that failed can be repeated, and counts once', async () => {
    const edge = openEdge()
    const { root, blocks } = await site(1, 9)
    const all = [...blocks]
    for (const [key, block] of all.slice(0, 6)) edge.elsewhere.set(key, block)
    edge.elsewhere.set(formatCid(root), blocks.get(formatCid(root))!)
    const complete = () => edge.post(publisherApi.complete, 'one', root, utf8('{}'))
    for (let attempt = 0; attempt < 5; attempt++)
      await assert.rejects(complete(), error => isFault(error, 'content/missing'))
    for (const [key, block] of all) edge.elsewhere.set(key, block)
    await complete()
  })

  test("others' blocks that are here are pinned up to that bound, and never refused", async () => {
    const edge = openEdge()
    const cids: string[] = []
    for (let i = 0; i < 100; i++) {
      const block = blockOf(rawCodec, noise(i, 1000))
      await edge.store.put(block)
      cids.push(formatCid(block.cid))
    }
    for (let number = 0; number < 5; number++) {
      const { root } = await site(number, 1)
      const question = utf8(JSON.stringify({ cids: cids.slice(20 * number, 20 * number + 20) }))
      assert.deepEqual(await edge.post(publisherApi.missing, 'one', root, question), { missing: [] })
    }
    assert.equal(edge.pinned(), 2 * siteBytesMax)
  })
})

test('made-up grants of one client use up its own signature checks only', async () => {
  const edge = openEdge()
  const { root } = await site(1, 1)
  const terms = { name: 'one', root: formatCid(root), untilAt: now + 60_000 }
  const signature = await owner.signMessage(grantText(terms))
  const ask = (untilAt: number, client: string): Promise<unknown> =>
    edge.send(
      publisherApi.missing,
      encodeGrant({ ...terms, untilAt, signature }),
      utf8('{"cids":[]}'),
      client,
    )
  await ask(terms.untilAt, '192.0.2.1')
  const codes = new Set<string>()
  for (let i = 1; i <= 60; i++)
    await ask(terms.untilAt + i, '192.0.2.1').catch(error => codes.add(error.code))
  assert.deepEqual([...codes], ['publish/refused', 'net/limited'])
  await ask(terms.untilAt, '192.0.2.1')
  await assert.rejects(ask(terms.untilAt + 61, '192.0.2.2'), { code: 'publish/refused' })
})

test('one client cannot cause any number of look-ups, nor the status to be collected all the time', async () => {
  const edge = openEdge()
  const ask = async (count: number, client: string): Promise<void> => {
    for (let i = 0; i < count; i++) {
      const { root } = await buildFixture({ a: noise(i, 10) })
      const request = {
        client,
        params: { cid: formatCid(root) },
        query: `key=${i}`,
      }
      await Promise.allSettled([edge.read(edgeApi.holders, request), edge.read(edgeApi.records, request)])
    }
  }
  await ask(300, '192.0.2.1')
  assert.equal(edge.lookups, 250)
  edge.at += 100
  await ask(1, '198.51.100.1')
  assert.equal(edge.lookups, 252)
  for (let i = 0; i < 100; i++) await edge.read(edgeApi.status, {})
  const burst = edge.statusReads
  for (let i = 0; i < 100; i++) await edge.read(edgeApi.status, {})
  assert.equal(edge.statusReads, burst)
})

test('the owner of a name and its delegate may publish, and nobody else', async () => {
  const edge = openEdge()
  const { root } = await site(1, 1)
  for (const signer of [owner, delegate]) {
    const answer = await edge.post(publisherApi.preview, 'one', root, utf8('{}'), signer)
    assert.deepEqual(answer, { expiresAt: now + 1000 })
  }
  const other = edge.post(publisherApi.preview, 'one', root, utf8('{}'), Wallet.createRandom())
  await assert.rejects(other, { code: 'publish/refused' })
})

test('an upload keeps few blocks waiting for a slow disk, and reports a write that fails', async t => {
  const edge = openEdge()
  const blocks = Array.from({ length: 300 }, (_, i) => blockOf(rawCodec, utf8(`${i}`)))
  const car = await collect(writeCar([blocks[0]!.cid], blocks))
  const { put } = edge.store
  let [writing, most] = [0, 0]
  const slow = t.mock.method(edge.store, 'put', async (block: Block) => {
    most = Math.max(most, ++writing)
    for (let turn = 0; turn < 500; turn++) await new Promise(setImmediate)
    writing--
    return put(block)
  })
  const upload = (): Promise<unknown> => edge.post(publisherApi.blocks, 'shop', blocks[0]!.cid, car)
  assert.deepEqual(await upload(), { stored: 300 })
  assert.deepEqual([writing, most], [0, 256])
  slow.mock.mockImplementationOnce(() => Promise.reject(new Fault('store/full', 'no space')))
  await assert.rejects(upload(), { code: 'store/full' })
})

test('a key for previews cannot add a stored block to a version by naming it', async () => {
  const key = Wallet.createRandom()
  const [by, account] = [owner.address.toLowerCase(), key.address.toLowerCase()]
  const roster = new Roster([
    { block: 0, kind: 'joined', account: by, name: 'ada', isEdge: true },
    {
      block: 1,
      kind: 'changed',
      by,
      change: {
        kind: 'key',
        account,
        name: 'ci',
        scopes: ['publish-previews'],
        sites: ['blog'],
        domains: [],
      },
    },
  ])
  const team = () => ({ isRemoved: () => false, rosterOf: () => roster })
  const edge = openEdge(
    undefined,
    accessFor(() => [owner], { team }),
  )
  const secret = blockOf(rawCodec, utf8('salaries'))
  await edge.store.put(secret)
  const [{ root }, body] = [await site(1, 1), utf8(JSON.stringify({ cids: [formatCid(secret.cid)] }))]
  assert.deepEqual(await edge.post(publisherApi.missing, 'blog', root, body, key), { missing: [] })
  assert.equal(edge.pinned(), 0)
  await edge.post(publisherApi.missing, 'blog', root, body)
  assert.ok(edge.pinned() > 0)
})
