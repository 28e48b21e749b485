// Buckets in the real runtime, compared with the recorded answers of miniflare (test/buckets/record.ts).

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { toolsMissing } from '../tools.ts'
import { serveWorker } from './serve-worker.ts'

const read = (name: string): Promise<string> =>
  readFile(join(import.meta.dirname, '../buckets', name), 'utf8')

test('a bucket answers as that of miniflare does', { skip: toolsMissing('bwrap') }, async () => {
  await using stack = new AsyncDisposableStack()
  const options = { compatibilityDate: '2025-10-08', buckets: { BUCKET: 'first', OTHER: 'second' } }
  const files = { '_worker.js': await read('worker.mjs'), '_functions.json': JSON.stringify(options) }
  const { url, lines } = await serveWorker(stack, files, { 'functions.processorMs': 1000 })
  const response = await fetch(url)
  assert.equal(response.status, 200, lines.join('\n'))
  assert.deepEqual(await response.json(), JSON.parse(await read('results.json')))
})
