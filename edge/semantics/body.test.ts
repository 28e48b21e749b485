import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { atMost, chunksOf, collect, collectJson, exactly, withFirstChunk } from './body.ts'
import type { Body } from './message.ts'

async function* stream(parts: readonly string[], onReturn = (): void => {}): AsyncGenerator<Uint8Array> {
  try {
    for (const part of parts) yield utf8(part)
  } finally {
    onReturn()
  }
}

const text = async (source: Body): Promise<string> => fromUtf8(await collect(chunksOf(source), 1000))!

test('exactly: passes the announced size and nothing else', async () => {
  assert.equal(await text(exactly(stream(['ab', '', 'c']), 3)), 'abc')
  for (const sizeBytes of [2, 4]) {
    await assert.rejects(text(exactly(stream(['ab', 'c']), sizeBytes)), error =>
      isFault(error, 'content/mismatch'),
    )
  }
})

test('atMost: passes the limit and not one byte more', async () => {
  assert.equal(await text(atMost(stream(['ab', 'c']), 3)), 'abc')
  await assert.rejects(text(atMost(stream(['ab', 'cd']), 3)), error => isFault(error, 'bytes/too-large'))
})

test('withFirstChunk: the stream is complete, and closes its source even if nobody reads it', async () => {
  assert.equal(await text(await withFirstChunk(stream(['ab', 'c']))), 'abc')
  assert.equal(await text(await withFirstChunk(stream([]))), '')
  let returned = 0
  const source = stream(['a', 'b'], () => returned++)
  const body = await withFirstChunk(source)
  assert.ok(!(body instanceof Uint8Array))
  await body[Symbol.asyncIterator]().return?.()
  assert.equal(returned, 1)
})

test('withFirstChunk: a chunk of the whole size is the body, unless more follows', async () => {
  assert.deepEqual(await withFirstChunk(stream(['ab']), 2), utf8('ab'))
  await assert.rejects(withFirstChunk(stream(['ab', 'c']), 2), error => isFault(error, 'content/mismatch'))
})

test('withFirstChunk: throws if the source fails at once', async () => {
  await assert.rejects(withFirstChunk(exactly(stream([]), 1)), error => isFault(error, 'content/mismatch'))
})

test('JSON within a size limit', async () => {
  assert.deepEqual(await collectJson(stream(['{"a"', ':1}']), 10), { a: 1 })
  for (const bad of ['', '{', '\ud800']) {
    await assert.rejects(collectJson(stream([bad]), 10), error => isFault(error, 'bytes/malformed'))
  }
})
