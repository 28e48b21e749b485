// Uses of Redis by libraries for Node.js. The arguments are the addresses of two edges and the folder of the libraries.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { join } from 'node:path'

const [url, otherUrl, folder] = process.argv.slice(2)
const load = createRequire(join(folder, 'package.json'))
const Redis = load('ioredis')
const nodeRedis = address => load('redis').createClient({ url: address }).connect()
const [io, otherIo] = [url, otherUrl].map(address => new Redis(address, { maxRetriesPerRequest: null }))
const [client, otherClient] = await Promise.all([url, otherUrl].map(nodeRedis))
await io.flushall()

/** Serves one Express application at each edge, and returns their addresses. */
function serveAtBoth(middlewareFor) {
  const serve = async redis => {
    const app = load('express')().use(middlewareFor(redis))
    app.get('/', ({ session = {} }, response) => response.json((session.visits = (session.visits ?? 0) + 1)))
    const server = app.listen(0, '127.0.0.1')
    await once(server, 'listening')
    return `http://127.0.0.1:${server.address().port}/`
  }
  return Promise.all([client, otherClient].map(serve))
}

const keyv = address => new (load('keyv').Keyv)({ store: new (load('@keyv/redis').default)(address) })

const uses = {
  async 'node-redis'() {
    await client.hSet('user', { name: 'Ada' })
    assert.equal(await otherClient.hGet('user', 'name'), 'Ada')
  },
  async 'express-session with connect-redis'() {
    const { RedisStore } = load('connect-redis')
    const options = { secret: 'test', resave: false, saveUninitialized: false }
    const [one, other] = await serveAtBoth(client =>
      load('express-session')({ ...options, store: new RedisStore({ client }) }),
    )
    const first = await fetch(one)
    await first.text()
    const cookie = first.headers.get('set-cookie').split(';')[0]
    assert.equal(await (await fetch(other, { headers: { cookie } })).json(), 2)
  },
  async 'ioredis, get and set'() {
    await io.set('key', 'value', 'EX', 60)
    assert.equal(await otherIo.get('key'), 'value')
  },
  async 'ioredis, multi() with WATCH'() {
    assert.deepEqual(await io.multi().incr('n').incr('n').exec(), [
      [null, 1],
      [null, 2],
    ])
    await io.watch('n')
    await otherIo.incr('n')
    assert.equal(await io.multi().incr('n').exec(), null)
  },
  async 'a value of 2 MB'() {
    await io.set('large', 'x'.repeat(2_000_000))
    assert.equal((await otherIo.get('large')).length, 2_000_000)
  },
  async 'keyv, get and set'() {
    await keyv(url).set('a', { one: 1 }, 60_000)
    assert.deepEqual(await keyv(otherUrl).get('a'), { one: 1 })
  },
  async 'keyv, setMany'() {
    await keyv(url).setMany(['b', 'c'].map(key => ({ key, value: key })))
    assert.deepEqual(await keyv(otherUrl).getMany(['b', 'c']), ['b', 'c'])
  },
  async 'rate-limiter-flexible'() {
    const { RateLimiterRedis } = load('rate-limiter-flexible')
    const limiters = [io, otherIo].map(
      storeClient => new RateLimiterRedis({ storeClient, points: 3, duration: 60 }),
    )
    const results = await Promise.allSettled([0, 1, 0, 1, 0].map(i => limiters[i].consume('visitor')))
    assert.equal(results.filter(({ status }) => status === 'fulfilled').length, 3)
  },
  async 'rate-limit-redis'() {
    const { RedisStore } = load('rate-limit-redis')
    const storeOf = redis => new RedisStore({ sendCommand: (...words) => redis.sendCommand(words) })
    const [one, other] = await serveAtBoth(redis =>
      load('express-rate-limit').rateLimit({ limit: 2, store: storeOf(redis) }),
    )
    const statuses = []
    for (const address of [one, other, one]) statuses.push((await fetch(address)).status)
    assert.deepEqual(statuses, [200, 200, 429])
  },
  async redlock() {
    const [one, other] = [io, otherIo].map(redis => new (load('redlock'))([redis], { retryCount: 0 }))
    const lock = await one.lock('resource', 30_000)
    await assert.rejects(other.lock('resource', 30_000))
    await (await lock.extend(30_000)).unlock()
    await other.lock('resource', 30_000)
  },
  async BullMQ() {
    const { Queue, QueueEvents, Worker } = load('bullmq')
    const events = new QueueEvents('jobs', { connection: io })
    await events.waitUntilReady()
    new Worker('jobs', async ({ data }) => 2 * data, { connection: otherIo })
    const job = await new Queue('jobs', { connection: io }).add('double', 21, { delay: 100 })
    assert.equal(await job.waitUntilFinished(events), 42)
  },
  async 'the adapter of socket.io'() {
    const serverAt = async address => {
      const [publisher, subscriber] = await Promise.all([address, address].map(nodeRedis))
      const adapter = load('@socket.io/redis-adapter').createAdapter(publisher, subscriber)
      const server = new (load('socket.io').Server)({ adapter })
      await subscriber.ping()
      return server
    }
    const [one, other] = await Promise.all([url, otherUrl].map(serverAt))
    other.on('question', (number, reply) => reply(2 * number))
    assert.deepEqual(await one.serverSideEmitWithAck('question', 21), [42])
  },
}

for (const [name, use] of Object.entries(uses)) {
  const late = once(AbortSignal.timeout(30_000), 'abort').then(() => assert.fail('no result in time'))
  await Promise.race([use(), late]).then(
    () => console.log(`works ${name}`),
    error => console.log(`FAILS ${name}: ${error?.message?.replaceAll('\n', ' ')}`),
  )
}
process.exit()
