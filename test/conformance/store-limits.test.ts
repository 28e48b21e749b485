// A limit refuses writes and keeps confirmed values, in the embedded store and on a real Redis.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { describe, test } from 'node:test'
import { Redis } from 'ioredis'
import { isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import { LimitMonitor } from '../../base/limits/limit-monitor.ts'
import { mib } from '../../config/setting-definition.ts'
import { valueBytesMax } from '../../features/stores/api/values.ts'
import { openTestStores, type TestStore } from '../../features/stores/service/io/testing-stores.ts'
import { type KeyValues, valueDigest } from '../../features/stores/service/site-keys.ts'
import { ProcessMemory } from '../../services/process-memory.ts'
import { toolsMissing } from '../tools.ts'

const redis = process.env['INXT_TEST_ENGINE'] ?? 'auto'
const noRedis = toolsMissing('redis-check-rdb', 'bwrap')
const expiring = { metadata: '{"kept":true}', expiresAt: Date.now() + 86_400_000 }
const value = randomBytes(100_000)

/** Writes until the store refuses. Returns the number of confirmed values. */
async function fill(keys: KeyValues, prefix: string, countMax = 500): Promise<number> {
  for (let count = 0; count < countMax; count++)
    try {
      await keys.put(`kept ${prefix}${count}`, value, expiring)
    } catch (error) {
      if (isFault(error, 'store/full')) return count
      throw error
    }
  return countMax
}

async function countKept(keys: KeyValues): Promise<number> {
  const listed = await keys.list({ prefix: 'kept ', after: '', countMax: 1000 })
  return listed.keys.filter(({ metadata }) => metadata === expiring.metadata).length
}

function clientOf(stack: AsyncDisposableStack, { port }: TestStore): Redis {
  const client = new Redis({ port, username: 'shop', password: 'any' }).on('error', () => {})
  stack.defer(() => client.disconnect())
  return client
}

async function cache(client: Redis, count: number): Promise<void> {
  for (let i = 0; i < count; i++) await client.set(`cached ${i}`, value, 'EX', 1000)
}

/** Stops the leader of `shop`. Returns another edge when the store answers there. */
async function failOver(edges: readonly TestStore[], storeBytesMax: number): Promise<TestStore> {
  const survivor = edges.find(edge => !edge.leads('shop'))!
  const leader = edges.find(edge => edge.leads('shop'))!
  for (const { settings } of edges) Object.assign(settings, { 'functions.storeBytesMax': storeBytesMax })
  await leader.stop()
  await eventually('another edge leads', () =>
    survivor
      .keysOf('shop')
      .get('none')
      .then(
        () => true,
        () => false,
      ),
  )
  return survivor
}

for (const [title, engine, skip] of [
  ['the embedded store', 'off', false],
  ['Redis', redis, noRedis],
] as const)
  describe(`limits of ${title}`, { skip }, () => {
    test('a full store refuses and says so, and takes writes again after a deletion', async () => {
      await using stack = new AsyncDisposableStack()
      const limits = new LimitMonitor(() => 0)
      const settings = { 'redis.engine': engine, 'functions.storeBytesMax': 4 * mib }
      const keys = (await openTestStores(stack, { settings, limits }))[0]!.keysOf('shop')
      const count = await fill(keys, 'a')
      assert.ok(count >= 30 && count <= 41, `${count}`)
      await keys.put('kept a0', value, expiring)
      assert.equal(await countKept(keys), count)
      const [finding] = limits.findings({ withSites: true })
      assert.match(finding!.cause, /^functions.storeBytesMax for shop is \d+ % used .* has refused a request/)
      for (let i = 0; i < 5; i++) await keys.delete(`kept a${i}`)
      assert.equal(await fill(keys, 'b', 2), 2)
    })

    test('by default, a full store keeps the expiring keys of Redis clients, whoever writes', async () => {
      await using stack = new AsyncDisposableStack()
      const settings = { 'redis.engine': engine, 'functions.storeBytesMax': 4 * mib }
      const [edge] = await openTestStores(stack, { settings })
      const client = clientOf(stack, edge!)
      await client.set('lock', 'held', 'EX', 1000)
      let confirmed = 0
      await assert.rejects(async () => {
        for (; confirmed < 100; confirmed++) await client.set(`session ${confirmed}`, value, 'EX', 1000)
      }, /OOM/)
      assert.equal(await fill(edge!.keysOf('shop'), 'a'), 0)
      assert.deepEqual(
        [await client.get('lock'), (await client.keys('session *')).length],
        ['held', confirmed],
      )
      await client.del(await client.keys('session *'))
      assert.equal(await fill(edge!.keysOf('shop'), 'a', 2), 2)
    })

    test('of several writes that replace one value, exactly one succeeds', async () => {
      await using stack = new AsyncDisposableStack()
      const edges = await openTestStores(stack, { edges: 3, settings: { 'redis.engine': engine } })
      const keys = edges[0]!.keysOf('shop')
      const client = clientOf(stack, edges[0]!)
      await keys.put('text', value, expiring)
      await client.hset('hash', 'a', 'first')
      for (const key of ['text', 'hash']) {
        const stored = (await keys.get(key))!
        const options = { ...expiring, metadata: stored.metadata, replaces: valueDigest(stored.value) }
        const next = (at: number) => Buffer.from(`{"a":"next${at}"}`)
        const writes = edges.map((edge, at) => edge.keysOf('shop').put(key, next(at), options))
        const codes = await Promise.all(
          writes.map(write =>
            write.then(
              () => 'stored',
              ({ code }) => code,
            ),
          ),
        )
        assert.deepEqual(codes.toSorted(), ['input/declined', 'input/declined', 'stored'])
        const winner = codes.indexOf('stored')
        if (key === 'hash') assert.equal(await client.hget(key, 'a'), `next${winner}`)
        else
          assert.deepEqual(
            [await client.getBuffer(key), (await keys.get(key))!.metadata],
            [next(winner), expiring.metadata],
          )
        await keys.delete(key)
        await assert.rejects(keys.put(key, value, options), { code: 'input/declined' })
      }
    })

    test('values of 25 MiB pass through any edge, and a leader with a lower limit keeps all', async () => {
      await using stack = new AsyncDisposableStack()
      const edges = await openTestStores(stack, { edges: 3, settings: { 'redis.engine': engine } })
      assert.equal(await fill(edges[0]!.keysOf('shop'), 'a', 3), 3)
      const follower = edges.find(edge => !edge.leads('shop'))!.keysOf('shop')
      const large = randomBytes(valueBytesMax)
      await follower.put('kept large', large, expiring)
      for (const found of await Promise.all([follower.get('kept large'), follower.get('kept large')]))
        assert.ok(large.equals(found!.value))
      const keys = (await failOver(edges, mib)).keysOf('shop')
      assert.deepEqual([await fill(keys, 'b'), await countKept(keys)], [0, 4])
      assert.ok(large.equals((await keys.get('kept large'))!.value))
      await keys.delete('kept large')
      assert.equal(await countKept(keys), 3)
    })
  })

test('without memory, a large store stops growing and a further one is refused by name', async () => {
  await using stack = new AsyncDisposableStack()
  const state = { totalBytes: 1024 * mib, freeBytes: 1024 * mib }
  const memory = new ProcessMemory(realClock, () => state)
  const [edge] = await openTestStores(stack, { settings: { 'redis.engine': 'off' }, memory })
  const keys = edge!.keysOf('shop')
  await fill(keys, 'a', 45)
  state.freeBytes = 0
  await eventually('the shortage is measured', () => memory.isCritical)
  await assert.rejects(keys.put('more', value, expiring), /1024 MB of memory/)
  await assert.rejects(edge!.keysOf('blog').get('key'), /1024 MB of memory/)
  state.freeBytes = state.totalBytes
  assert.equal(await countKept(keys), 45)
})

describe('eviction', { skip: noRedis }, () => {
  const settings = {
    'redis.engine': redis,
    'functions.storeBytesMax': 6 * mib,
  }
  const policies = { shop: 'volatile-lru' }

  test('only the keys of Redis clients are evicted, whichever came first, also at the next leader', async () => {
    await using stack = new AsyncDisposableStack()
    const edges = await openTestStores(stack, { edges: 3, settings, policies })
    const keys = edges[0]!.keysOf('shop')
    await fill(keys, 'before', 10)
    await cache(clientOf(stack, edges[0]!), 80)
    assert.equal(await fill(keys, 'after', 10), 10)
    const survivor = await failOver(edges, 4 * mib)
    const client = clientOf(stack, survivor)
    await cache(client, 60)
    assert.ok((await client.keys('cached *')).length < 25)
    assert.equal(await countKept(survivor.keysOf('shop')), 20)
  })

  test("the policy of one site evicts nothing of another, and a running store follows its site's change", async () => {
    await using stack = new AsyncDisposableStack()
    const chosen = { blog: 'allkeys-lru', shop: '' }
    const [edge] = await openTestStores(stack, { settings, policies: chosen })
    const client = clientOf(stack, edge!)
    await client.set('session', 'ada', 'EX', 1000)
    await assert.rejects(cache(client, 100), /OOM/)
    assert.equal(await client.get('session'), 'ada')

    const choose = async (policy: string): Promise<void> => {
      chosen.shop = policy
      const reconnected = new Promise(resolve => client.once('ready', resolve))
      await edge!.runTasks()
      await reconnected
    }
    await choose('volatile-lru')
    await cache(client, 100)
    await choose('noeviction')
    await assert.rejects(cache(client, 100), /OOM/)
  })

  test('the first value of a function in a full cache is safe under any policy', async () => {
    await using stack = new AsyncDisposableStack()
    const [edge] = await openTestStores(stack, {
      settings,
      policies: { shop: 'allkeys-lfu' },
    })
    const client = clientOf(stack, edge!)
    await cache(client, 100)
    for (let i = 0; i < 100; i++) await client.set(`lasting ${i}`, value)
    assert.equal(await fill(edge!.keysOf('shop'), 'a', 20), 20)
    await cache(client, 200)
    assert.equal(await countKept(edge!.keysOf('shop')), 20)
  })

  test('allkeys evicts lasting keys of Redis clients, but no value that any leader stored', async () => {
    await using stack = new AsyncDisposableStack()
    const lasting = { ...expiring, expiresAt: undefined }
    const changing = { ...policies }
    const edges = await openTestStores(stack, { edges: 3, settings, policies: changing })
    await cache(clientOf(stack, edges[0]!), 5)
    await edges[0]!.keysOf('shop').put('kept before', value, lasting)
    changing.shop = 'allkeys-lru'
    // The new leader also keeps the five cached keys. Ten values and the engine's own data would fill 2 MiB.
    const survivor = await failOver(edges, 3 * mib)
    const client = clientOf(stack, survivor)
    for (let i = 0; i < 80; i++) {
      await client.set(`lasting ${i}`, value)
      if (i % 20 === 0) await survivor.keysOf('shop').put(`kept ${i}`, value, lasting)
    }
    assert.equal(await countKept(survivor.keysOf('shop')), 5)
  })

  test('an eviction that found nothing does not delay that of newer keys', async () => {
    await using stack = new AsyncDisposableStack()
    const [edge] = await openTestStores(stack, {
      settings: { ...settings, 'functions.storeBytesMax': 2 * mib },
      policies,
    })
    const client = clientOf(stack, edge!)
    await client.ping()
    const count = await fill(edge!.keysOf('shop'), 'a')
    await cache(client, 40)
    assert.equal(await countKept(edge!.keysOf('shop')), count)
  })

  test('a site that fills the edge evicts no key of another', async () => {
    await using stack = new AsyncDisposableStack()
    const own = { ...settings, 'functions.diskBytesMax': 8 * mib }
    const [edge] = await openTestStores(stack, { settings: own, policies, isPrivateNetwork: true })
    const client = clientOf(stack, edge!)
    await cache(client, 30)
    assert.ok((await fill(edge!.keysOf('blog'), 'a')) > 30)
    await assert.rejects(cache(client, 100), /OOM/)
    assert.equal(await client.exists(Array.from({ length: 30 }, (_, i) => `cached ${i}`)), 30)
  })
})
