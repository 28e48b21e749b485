import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import { allocateSharedCache, SharedCache } from '../../base/io/threads/byte-cache.ts'
import { SharedCounts } from '../../base/io/threads/joint-counts.ts'
import type { OriginAnswer, OriginRequest } from './origin-messages.ts'
import { withSlots } from './request-slots.ts'
import { type AcquireSlot, connectionSlots, siteSlots } from './site-slots.ts'
import type { QueueOptions } from './slot-queue.ts'

const limits = { requestsPerSiteMax: 8, waitingPerSiteMax: 0, streamsPerSiteMax: 8 }

/** An origin whose responses end on request, and a clock that the test moves. */
function createTestOrigin(slotsOf: (scope: QueueOptions) => AcquireSlot, counts = new SharedCounts()) {
  const ends: (() => void)[] = []
  const timers = new Set<{ at: number; action: () => void }>()
  let now = 1_000_000
  const after = (ms: number, action: () => void) => {
    const timer = { at: now + ms, action }
    timers.add(timer)
    return () => timers.delete(timer)
  }
  const scope = { counts, scope: 1, after }
  const windows = new SharedCache(allocateSharedCache({ bytesMax: 65_536 }))
  const origin = withSlots(
    {
      name: 'http://origin.example',
      async request({ path }): Promise<OriginAnswer> {
        const ended = new Promise<void>(resolve => ends.push(resolve))
        const type = path === '/events' ? 'text/event-stream' : 'text/html'
        return { status: 200, fields: [['Content-Type', type]], body: empty(), trailers: () => [], ended }
      },
    },
    slotsOf(scope),
    { ...scope, now: () => now, windows, headMs: 100_000, waiting: 'none' },
  )
  const request = async (path: string, client = 'a', signal = new AbortController().signal) => {
    const about = { method: 'GET', path, fields: [], body: undefined, upgrade: undefined, client, signal }
    const outcome = await origin.request(about satisfies OriginRequest)
    return 'failure' in outcome ? outcome.failure : outcome.status
  }
  const pass = (ms: number): void => {
    now += ms
    for (const timer of [...timers]) if (timer.at <= now && timers.delete(timer)) timer.action()
  }
  return { request, ends, pass, counts }
}

async function* empty(): AsyncGenerator<Uint8Array> {}

test('event streams and long responses leave their places to other requests', async () => {
  const { request, pass } = createTestOrigin(scope => connectionSlots(scope, 2))
  for (let i = 0; i < 10; i++) assert.equal(await request('/events'), 200)
  assert.deepEqual([await request('/film'), await request('/film')], [200, 200])
  const page = request('/page')
  assert.equal(await Promise.race([page, new Promise(resolve => setImmediate(resolve, 'waits'))]), 'waits')
  pass(1000)
  assert.equal(await page, 200)
})

test('waiting requests proceed in order, and a client that leaves gives up its turn', async () => {
  const { request, ends } = createTestOrigin(scope => connectionSlots(scope, 1))
  await request('/1')
  const leaving = new AbortController()
  const second = request('/2', 'a', leaving.signal)
  const third = request('/3')
  leaving.abort(new Error('gone'))
  await assert.rejects(second, /gone/)
  ends[0]!()
  assert.equal(await third, 200)
  assert.equal(ends.length, 2)
})

test('no client takes all places of a site, neither for requests nor for streams', async () => {
  for (const path of ['/page', '/events']) {
    const { request } = createTestOrigin(scope => siteSlots(scope, limits))
    // Addresses of one IPv6 customer.
    const greedy = await Promise.all(
      Array.from({ length: 40 }, (_, i) => request(path, `2001:db8::${i.toString(16)}`)),
    )
    assert.ok(greedy.filter(outcome => outcome === 200).length < 16, path)
    assert.equal(await request(path, '192.0.2.1'), 200, path)
  }
})

function twoThreads(slotsOf: (scope: QueueOptions) => AcquireSlot) {
  const one = createTestOrigin(slotsOf)
  return [one, createTestOrigin(slotsOf, new SharedCounts(one.counts.invite()))] as const
}

test('threads share one queue, and one that ends gives up its slot and its turn', async () => {
  const [one, other] = twoThreads(scope => connectionSlots(scope, 1))
  const started: number[] = []
  for (const [i, thread] of [one, other, one, other, one].entries())
    void thread.request('/').then(() => started.push(i))
  const steps = [
    () => {},
    () => one.ends[0]!(),
    () => other.ends[0]!(),
    () => one.ends[1]!(),
    () => one.counts.releaseAllOf(other.counts.member),
  ]
  for (const [i, step] of steps.entries()) {
    step()
    await eventually('the next request starts', async () => started.length > i)
    assert.deepEqual(started, [0, 1, 2, 3, 4].slice(0, i + 1))
  }
})

test('two threads admit as many requests of a site as one', async () => {
  const slotsOf = (scope: QueueOptions) => siteSlots(scope, limits)
  const admitted = (threads: readonly ReturnType<typeof createTestOrigin>[]) =>
    Promise.all(
      Array.from({ length: 20 }, (_, i) => threads[i % threads.length]!.request('/', `192.0.2.${i % 3}`)),
    )
  const outcomes = await admitted(twoThreads(slotsOf))
  assert(outcomes.includes('busy'))
  assert.deepEqual(outcomes, await admitted([createTestOrigin(slotsOf)]))
})

test('a burst waits on both threads, within the limit, and another client passes it', async () => {
  const threads = twoThreads(scope => siteSlots(scope, { ...limits, waitingPerSiteMax: 40 }))
  const outcomes: unknown[] = []
  for (let i = 0; i < 40; i++)
    void threads[i % 2]!.request(`/${i}`, '192.0.2.1').then(one => outcomes.push(one))
  await eventually(
    'one client has three quarters of the slots and of the queue',
    () => outcomes.length === 10,
  )
  assert.equal(await threads[1].request('/', '192.0.2.2'), 200)
  await eventually('all are answered', () => {
    const running = threads.flatMap(({ ends }) => ends.splice(0))
    assert.ok(running.length <= 8)
    for (const end of running) end()
    return outcomes.length === 40
  })
  assert.equal(outcomes.filter(outcome => outcome === 200).length, 36)
})

test('a request that waits too long is refused, and leaves its place in the queue', async () => {
  const narrow = { ...limits, requestsPerSiteMax: 1, waitingPerSiteMax: 1, streamsPerSiteMax: 0 }
  const { request, ends, pass } = createTestOrigin(scope => siteSlots(scope, narrow))
  await request('/1')
  const second = request('/2')
  pass(30_000)
  assert.equal(await second, 'busy')
  const third = request('/3')
  ends[0]!()
  assert.equal(await third, 200)
})
