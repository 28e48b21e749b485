import assert from 'node:assert/strict'
import { createHook } from 'node:async_hooks'
import { test } from 'node:test'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { utf8 } from '../../../base/bytes.ts'
import { createCompressor } from './compression-threads.ts'

test('files are compressed on other threads, which are not those that read files', async () => {
  const resources = new Set<string>()
  const hook = createHook({ init: (_, type) => void resources.add(type) }).enable()
  const compress = createCompressor()
  const text = utf8('to be or not to be '.repeat(10_000))
  const best = [1, 2, 3].map(() => compress(text, 'br', 'best'))
  const quick = await compress(text, 'gzip', 'quick')
  const all = await Promise.all(best)
  hook.disable()
  assert.deepEqual(new Uint8Array(gunzipSync(quick)), text)
  for (const bytes of all) assert.deepEqual(new Uint8Array(brotliDecompressSync(bytes)), text)
  // node:zlib uses the thread pool that reads files.
  assert.deepEqual([resources.has('WORKER'), resources.has('ZLIB')], [true, false])
})

test('only the first 512 KiB do not wait for the thread, which makes the same bytes', async () => {
  const compress = createCompressor()
  const page = utf8('to be or not to '.repeat(8192))
  const files = [1, 2, 3, 4, 5].map(() => compress(page, 'br', 'quick'))
  const states = await Promise.all(files.map(file => Promise.race([file, 'pending'])))
  assert.equal(states.indexOf('pending'), 4)
  assert.equal(Buffer.compare(await files[0]!, await files[4]!), 0)
})
