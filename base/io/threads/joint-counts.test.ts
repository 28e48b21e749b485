import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'
import * as fc from 'fast-check'
import { FairShare } from '../../limits/fair-share.ts'
import { type CountsMemory, openCounts, SharedCounts, shareCounts } from './joint-counts.ts'
import { SharedFairShare } from './joint-fair-share.ts'
import { linkPair } from './testing-link.ts'
import { ThreadGroup } from './thread-group.ts'

function inThread(counts: SharedCounts, code: string, flag?: Int32Array, other?: CountsMemory): Worker {
  const source = `const { workerData: { memory, flag, other } } = require('node:worker_threads')
    import('${import.meta.resolve('./joint-counts.ts')}').then(({ SharedCounts }) => {
      const counts = new SharedCounts(memory)
      ${code}
    })`
  return new Worker(source, { eval: true, workerData: { memory: counts.invite(), flag, other } })
}

test('threads that come and go decide like one FairShare', async () => {
  const step = fc.record({
    action: fc.constantFrom('acquire', 'acquire', 'acquire', 'acquire', 'release', 'end'),
    thread: fc.nat(2),
    user: fc.constantFrom('a', 'b', 'c', 'd'),
    amount: fc.nat(4),
  })
  const main = new SharedCounts()
  const property = fc.property(fc.array(step, { minLength: 60, maxLength: 100 }), steps => {
    const model = new FairShare(16)
    const name = `run ${main.nextSerial()}`
    const start = () => {
      const counts = new SharedCounts(main.invite())
      return { counts, share: new SharedFairShare(counts, name, 16), held: [] as [string, number][] }
    }
    const threads = [start(), start(), start()]
    for (const { action, thread, user, amount } of steps) {
      const { counts, share, held } = threads[thread]!
      if (action === 'acquire') {
        const isGranted = share.acquire(user, amount)
        assert.equal(isGranted, model.acquire(user, amount))
        if (isGranted) held.push([user, amount])
      } else if (action === 'release')
        for (const one of held.splice(0, 1)) for (const from of [share, model]) from.release(...one)
      else {
        main.releaseAllOf(counts.member)
        for (const one of held) model.release(...one)
        threads[thread] = start()
      }
    }
  })
  await fc.assert(property, { numRuns: 30, seed: 1 })
})

test('the end of a link releases its counts and wakes those who wait', async t => {
  const [group, counts, { main, thread, close }] = [new ThreadGroup(), new SharedCounts(), linkPair(t)]
  shareCounts(group, 'test', counts)
  group.add(main)
  assert((await openCounts(thread, 'test')).limit('slots', 2).acquire(2))
  assert(!counts.limit('slots', 2).acquire(1))
  close()
  await counts.signals.next(7)
  assert(counts.limit('slots', 2).acquire(2))
})

test('concurrent threads lose no change', async () => {
  const counts = new SharedCounts()
  const code = `Atomics.add(flag, 0, 1)
    Atomics.notify(flag, 0)
    Atomics.wait(flag, 0, 1)
    for (let i = 0; i < 30000; i++) counts.add(2, 1), counts.add(1, 1), counts.add(2, -1)`
  const started = new Int32Array(new SharedArrayBuffer(4))
  await Promise.all([1, 2].map(() => once(inThread(counts, code, started), 'exit')))
  assert.deepEqual([counts.get(1), counts.get(2)], [60_000, 0])
})

test('a dead thread has its transaction undone, also while the main thread waits for it', () => {
  const counts = new SharedCounts()
  const flag = new Int32Array(new SharedArrayBuffer(4))
  const code = `counts.add(1, 5)
    counts.atomically(() => {
      counts.add(1, -5)
      counts.add(2, 9)
      Atomics.store(flag, 0, 1)
      Atomics.notify(flag, 0)
      process.exit()
    })`
  inThread(counts, code, flag)
  assert.notEqual(Atomics.wait(flag, 0, 0, 60_000), 'timed-out')
  assert.deepEqual([counts.get(1), counts.get(2)], [5, 0])
})

test('the main thread gets a lock whose holder waits for that of an ended thread', () => {
  const [outer, inner] = [new SharedCounts(), new SharedCounts()]
  const flag = new Int32Array(new SharedArrayBuffer(8))
  const signal = (at: number) => `Atomics.store(flag, ${at}, 1), Atomics.notify(flag, ${at})`
  inThread(inner, `counts.atomically(() => (${signal(0)}, process.exit()))`, flag)
  const code = `Atomics.wait(flag, 0, 0)
    counts.atomically(() => (${signal(1)}, counts.add(1, 5 + new SharedCounts(other).get(1))))`
  inThread(outer, code, flag, inner.invite())
  assert.notEqual(Atomics.wait(flag, 1, 0, 60_000), 'timed-out')
  assert.equal(outer.get(1), 5)
})
