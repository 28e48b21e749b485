import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'
import { allocateOriginMemory, OriginState } from '../proxy/origin-state.ts'
import { variable } from './store/layout.ts'
import { fetchesAt, stoppedClock, type Visits } from './testing-visitors.ts'

const source = `const { parentPort } = require('node:worker_threads')
  import('${import.meta.resolve('./testing-visitors.ts')}').then(({ visit }) => {
    parentPort.on('message', visits => visit(visits).then(() => parentPort.postMessage('done')))
    parentPort.postMessage('ready')
  })`

test('threads that run in parallel', { timeout: 120_000 }, async t => {
  const workers = [0, 1].map(() => new Worker(source, { eval: true }))
  t.after(() => Promise.all(workers.map(worker => worker.terminate())))
  const finished = () => Promise.all(workers.map(worker => once(worker, 'message')))
  await finished()
  const run = async (bytesMax: number, load: Pick<Visits, 'requests' | 'changesPercent'>) => {
    const memory = allocateOriginMemory(bytesMax)
    const numbers = new Int32Array(new SharedArrayBuffer(12 * 500))
    const pages = Array.from({ length: 500 }, (_, i) => numbers.subarray(3 * i, 3 * i + 3))
    const timers: (() => void)[] = []
    let now = stoppedClock.now()
    const after = (_: number, action: () => void) => {
      timers.push(action)
      return () => {}
    }
    const state = new OriginState(memory, { now: () => now, after })
    for (const [seed, worker] of workers.entries())
      worker.postMessage({ ...load, pages, seed, memory: state.invite().memory } satisfies Visits)
    await finished()
    state.storeOf('shop').purge(() => true)
    now += 60_000
    for (let i = 0; i < 10; i++) timers.shift()?.()
    assert.equal(new Float64Array(memory.store.table.words)[variable.usedPages], 0, 'no page has leaked')
    return pages.map(page => page[fetchesAt])
  }
  await t.test('fetch each page once', async () => {
    assert.deepEqual(new Set(await run(16 << 20, { requests: 500, changesPercent: 0 })), new Set([1]))
  })
  await t.test('get no torn or outdated page from a cache that evicts all the time', async () => {
    await run(1 << 20, { requests: 3000, changesPercent: 10 })
  })
})
