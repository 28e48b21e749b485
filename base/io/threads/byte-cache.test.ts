import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'
import { endLoan } from '../../buffer-pool.ts'
import { integerBelow, seededRandom } from '../../random.ts'
import { allocateSharedCache, SharedCache } from './byte-cache.ts'

const filled = (sizeBytes: number, byte: number) => new Uint8Array(sizeBytes).fill(byte)
const createCache = (bytesMax: number) => new SharedCache(allocateSharedCache({ bytesMax }))

function runInThread(cache: SharedCache, source: string): Worker {
  const start = `const { parentPort, workerData } = require('node:worker_threads')
    const { SharedCache } = require(${JSON.stringify(`${import.meta.dirname}/byte-cache.ts`)})
    const cache = new SharedCache(workerData);`
  return new Worker(start + source, { eval: true, workerData: cache.memory })
}

test('a key has its last value or none, through many turns of the ring', () => {
  const [cache, random] = [createCache(64 * 1024), seededRandom(1)]
  const model = new Map<string, Uint8Array>()
  let hits = 0
  for (let step = 0; step < 20_000; step++) {
    const key = `ключ ${integerBelow(random, step < 10_000 ? 40 : 400)}`
    const found = cache.get(key)
    if (found !== undefined) assert.deepEqual(found, model.get(key), `hit ${hits++}`)
    if (random.next() < 0.1) {
      cache.delete(key)
      model.delete(key)
    } else if (random.next() < 0.5) {
      model.set(key, filled(integerBelow(random, step < 10_000 ? 8000 : 50), step))
      assert.equal(cache.set(key, model.get(key)!), true)
      assert.equal(cache.sizeOf(key), model.get(key)!.length)
    }
  }
  assert.ok(hits > 5000, `${hits} hits`)
  assert.deepEqual(new Set(cache.keys()), new Set([...model.keys()].filter(key => cache.get(key))))
})

test('a value that is read survives a scan, and one that is too large evicts only its predecessor', () => {
  const cache = createCache(64 * 1024)
  cache.set('popular', [filled(500, 1), filled(500, 2)])
  for (let i = 0; i < 1000; i++) {
    if (i % 30 === 0) assert.deepEqual(cache.get('popular', 499, 501), Uint8Array.of(1, 2))
    cache.set(`${i}`, filled(1000, 0))
  }
  assert.equal(cache.set('999', filled(20_000, 0)), false)
  assert.deepEqual(
    [cache.sizeOf('0'), cache.sizeOf('998'), cache.sizeOf('999')],
    [undefined, 1000, undefined],
  )
})

test('lent bytes outlast their entry, and are reused only after their loan has ended', () => {
  const cache = createCache(16 * 1024)
  cache.set('a', filled(1000, 255))
  const lent = cache.lend('a')!
  endLoan(lent.subarray())
  for (let i = 0; i < 100; i++) {
    cache.set('a', filled(1000, i))
    endLoan(cache.lend('a')!)
  }
  assert.deepEqual(lent, filled(1000, 255))
  endLoan(lent)
  assert.equal(cache.lend('a')!.buffer, lent.buffer)
  endLoan(lent)
  assert.notEqual(cache.lend('a')!.buffer, lent.buffer)
})

test('readers share one copy of a large value until it is replaced', () => {
  const cache = createCache(2 ** 21)
  cache.set('a', filled(300_000, 1))
  assert.equal(cache.get('a')!.buffer, cache.lend('a')!.buffer)
  cache.set('a', filled(300_000, 2))
  assert.equal(cache.get('a')![0], 2)
})

test('no value is torn while another thread overwrites the ring', async t => {
  const cache = createCache(256 * 1024)
  const worker = runInThread(
    cache,
    `parentPort.postMessage('')
    for (let i = 0; ; i = (i + 1) % 12) cache.set('' + i, Buffer.alloc(40000 + i, i))`,
  )
  t.after(() => worker.terminate())
  await once(worker, 'message')
  const values = Array.from({ length: 12 }, (_, i) => Buffer.alloc(40_000 + i, i))
  for (let hits = 0, i = 0; hits < 10_000; i = (i + 1) % 12) {
    const bytes = cache.lend(`${i}`)
    if (bytes !== undefined) {
      assert.ok(values[i]!.equals(bytes), `hit ${hits++}`)
      endLoan(bytes)
    } else if (i === 0) cache.set('0', values[0]!)
  }
})

test('a thread that dies mid-write leaves a working cache', async () => {
  const cache = createCache(64 * 1024)
  cache.set('a', filled(10, 1))
  const worker = runInThread(
    cache,
    `const parts = [Buffer.alloc(100)]
    parts[Symbol.iterator] = () => { parentPort.postMessage(''); for (;;); }
    cache.set('b', parts)`,
  )
  await once(worker, 'message')
  const meanwhile = cache.get('a')
  await worker.terminate()
  assert.deepEqual(meanwhile, filled(10, 1))
  assert.equal(cache.set('c', filled(10, 3)), true)
  assert.deepEqual([cache.get('b'), cache.get('c')], [undefined, filled(10, 3)])
})
