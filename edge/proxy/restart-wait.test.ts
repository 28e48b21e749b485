import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { type Clock, realClock } from '../../base/io/clock.ts'
import { poll } from '../../base/io/poll.ts'
import { createOrigin } from '../io/origin/origin-client.ts'
import { startEdge, startOrigin, type TestSite } from '../io/testing-proxy.ts'

async function until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  assert.ok(await poll({ withinMs: 30_000, pauseMs: 20 }, async () => (await isDone()) || undefined), what)
}

/** Starts an edge whose origin does not listen before `start`. */
async function bench(t: TestContext, settings: object, pull: TestSite['pull'] = {}) {
  const { url, server } = await startOrigin(t, () => {})
  const port = Number(new URL(url).port)
  const client = createOrigin({ url, connectMs: 20_000, headMs: 60_000, idleMs: 60_000 })
  t.after(() => client.close())
  /** Paths of the attempts that failed. */
  const refused: string[] = []
  const open: NonNullable<TestSite['pull']>['open'] = () => ({
    name: url,
    async request(sent) {
      const outcome = await client.request(sent)
      if ('failure' in outcome) refused.push(sent.path)
      return outcome
    },
  })
  const backoff = { backoffMs: 600_000, backoffMaxMs: 600_000 }
  const edge = await startEdge(t, { origin: url, settings, pull: { open, ...backoff, ...pull } })
  // Until now, the edge could have been given the same port.
  await once(server.close(), 'close')
  return {
    ...edge,
    refused,
    awaitRefusal: (path: string) => until(path, () => refused.includes(path)),
    start: () => startOrigin(t, async (from, to) => to.end(`${from.method} ${await text(from)}`), port),
  }
}

for (const buffer of [true, false])
  test(`requests of every method wait, and arrive once with their body (buffer: ${buffer})`, async t => {
    const { send, awaitRefusal, start } = await bench(t, { restartWait: '60s', buffer })
    const body = 'x'.repeat(300_000)
    const answers = Promise.all([send('/page'), send('/form', { method: 'POST', body })])
    await Promise.all(['/page', '/form'].map(awaitRefusal))
    const { seen } = await start()
    assert.deepEqual(
      (await answers).map(one => one.text),
      ['GET ', `POST ${body}`],
    )
    assert.equal(seen.length, 2)
  })

test('nothing waits by default', async t => {
  const { send, refused } = await bench(t, {})
  assert.deepEqual([(await send('/')).status, refused], [502, ['/']])
})

test('the wait ends with the cause, few attempts are made, and later requests are not backed off', async t => {
  const { send, refused, start } = await bench(t, { restartWait: 2 })
  const pages = await Promise.all(Array.from({ length: 20 }, (_, i) => send(`/${i}`)))
  for (const page of pages) assert.match(`${page.status} ${page.text}`, /^502.*its port is closed/s)
  // Each request for itself would make 180.
  assert.ok(refused.length < 120, `${refused.length} attempts`)
  await start()
  assert.equal((await send('/')).status, 200)
})

test('waiting requests are limited, and a visitor who leaves frees the place and sends nothing', async t => {
  // A request gives up its place during each attempt, so the next one must not begin too early.
  const timers = Promise.withResolvers<void>()
  const after: Clock['after'] = (ms, action) => realClock.after(ms, () => void timers.promise.then(action))
  const { port, send, refused, awaitRefusal, start } = await bench(
    t,
    { restartWait: 60 },
    { waitingPerSiteMax: 1, after },
  )
  const headers = { host: 'shop.example' }
  const leaving = request({ host: '127.0.0.1', port, path: '/left', method: 'POST', headers }).end('order')
  await awaitRefusal('/left')
  assert.equal((await send('/further')).status, 502)
  timers.resolve()
  await once(leaving.destroy(), 'error')
  const next = until('a free place', async () => (await send('/next')).status === 200)
  await until('a wait', () => refused.filter(path => path === '/next').length > 2)
  const { seen } = await start()
  await next
  assert.deepEqual(
    seen.map(({ url }) => url),
    ['/next'],
  )
})

test('a request that the origin has received is not sent again', async t => {
  const { url, seen } = await startOrigin(t, from => from.socket.destroy())
  const { send } = await startEdge(t, { origin: url, settings: { restartWait: 60 } })
  assert.deepEqual([(await send('/', { method: 'POST', body: 'order' })).status, seen.length], [502, 1])
})
