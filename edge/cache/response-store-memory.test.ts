import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { Field } from '../semantics/message.ts'
import { createTestCache } from './testing-cache.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

async function memory(): Promise<{ heap: number; buffers: number }> {
  // Buffers are freed some turns after the collection that found them. A collection takes long in a large process.
  for (let i = 0; i < 2; i++) {
    collectGarbage()
    for (let turn = 0; turn < 5; turn++) await setImmediate()
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return { heap: heapUsed, buffers: arrayBuffers }
}

test('the store counts what small responses really cost', async () => {
  const copy = (text: string): string => Buffer.from(text).toString()
  const { get, forwarded, state } = createTestCache(
    () => ({
      status: 200,
      fields: [
        'Cache-Control: max-age=60',
        'Content-Type: text/html',
        'ETag: "abcdef"',
        'X-Powered-By: x',
      ].map((line): Field => [copy(line.split(': ')[0]!), copy(line.split(': ')[1]!)]),
      // As sockets deliver them: a few bytes of a large buffer.
      body: (async function* () {
        yield Buffer.from(new ArrayBuffer(65_536), 0, 10)
      })(),
      sizeBytes: 10,
    }),
    { bytesMax: 1 << 27 },
  )
  const store = state.storeOf('shop')
  const fill = async (from: number, to: number): Promise<void> => {
    for (let i = from; i < to; i++) await get(`/item?id=${i}`)
    forwarded.length = 0
  }
  await fill(0, 500)
  const [before, counted] = [await memory(), store.usage().bytes]
  await fill(500, 1500)
  const after = await memory()
  const more = after.heap - before.heap
  assert.ok(more < 1.5 * (store.usage().bytes - counted), `${more} bytes of heap`)
  assert.ok(after.buffers - before.buffers < 8_000_000, `${after.buffers - before.buffers} bytes of buffers`)
})
