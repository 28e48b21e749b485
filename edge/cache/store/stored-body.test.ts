import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { concatBytes } from '../../../base/bytes.ts'
import type { BodyPart } from '../../../base/file-part.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { createBodyFiles } from '../../io/body-files.ts'
import type { IngressRequest } from '../../semantics/message.ts'
import { cacheable, createTestCache, stream } from '../testing-cache.ts'
import type { BodyFiles } from './body-files.ts'

const folder = mkdtempSync(join(tmpdir(), 'inxt-body-files-'))
after(() => rmSync(folder, { recursive: true }))

const chunkBytes = 65_536
const chunks = 48
const whole = Uint8Array.from({ length: chunks * chunkBytes }, (_, i) => (i * 2_654_435_761) >>> 24)

/** `next` resolves when the next chunk may arrive. */
async function* arriving(next: () => Promise<void> = async () => {}): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < chunks; i++) {
    await next()
    yield whole.slice(i * chunkBytes, (i + 1) * chunkBytes)
  }
}

/** Files are sent in full, except that each third one stops after 1000 bytes, as for a slow client. */
async function received(body: AsyncIterable<BodyPart>): Promise<{ bytes: Uint8Array; files: number }> {
  const parts: Uint8Array[] = []
  let files = 0
  for await (const part of body) {
    if (part instanceof Uint8Array) parts.push(part)
    else {
      const sent = concatBytes(
        part.parts.map(({ path, start, end }) => readFileSync(path).subarray(start, end)),
      )
      part.sentBytes = ++files % 3 === 0 ? 1000 : part.length
      parts.push(sent.slice(0, part.sentBytes))
    }
  }
  return { bytes: concatBytes(parts), files }
}

type Place = 'disk' | 'memory' | 'memory, of unknown length'
type Client = Pick<ReturnType<typeof createTestCache>, 'send'>

/** The disk has room for three bodies, and the memory for six. */
function cacheFor(place: Place, source = () => arriving(), changes: Partial<BodyFiles> = {}) {
  const real = createBodyFiles({ bytesMax: 3 * whole.length, folder, spareShare: 0 })
  const closed: number[] = []
  const remove: BodyFiles['remove'] = file => {
    closed.push(file.descriptor)
    real.remove(file)
  }
  const sizeBytes = place === 'memory, of unknown length' ? undefined : whole.length
  const cache = createTestCache(() => ({ ...cacheable(''), body: source(), sizeBytes }), {
    bytesMax: 8.25 * whole.length,
    ...(place === 'disk' ? { files: { ...real, remove, ...changes } } : { bodyBytesMax: whole.length }),
  })
  return { ...cache, closed, other: cache.addThread(), store: cache.state.storeOf('shop') }
}

async function bodyOf({ send }: Client, path = '/', more?: Partial<IngressRequest>) {
  return (await send(path, more)).body as AsyncIterable<BodyPart>
}

const download = async (...request: Parameters<typeof bodyOf>) => received(await bodyOf(...request))

/** Reads one chunk. The result reads the rest, and compares the whole. */
async function slowReader(client: Client, path = '/'): Promise<() => Promise<void>> {
  const reader = (await bodyOf(client, path))[Symbol.asyncIterator]()
  const first = (await reader.next()).value as Uint8Array
  return async () => {
    const { bytes } = await received({ [Symbol.asyncIterator]: () => reader })
    assert(Buffer.concat([first, bytes]).equals(whole))
  }
}

for (const place of ['disk', 'memory', 'memory, of unknown length'] as const)
  describe(`a body (${place})`, () => {
    test('is complete for every reader in every thread, at any time', async () => {
      const cache = cacheFor(place)
      const readers = [cache, cache.other].flatMap(client =>
        [false, true].map(acceptsFiles => ({ client, acceptsFiles })),
      )
      const readAll = (fields: IngressRequest['fields'] = []) =>
        Promise.all(
          readers.map(({ client, acceptsFiles }) => download(client, '/', { acceptsFiles, fields })),
        )
      const [early, late] = [await readAll(), await readAll()]
      for (const { bytes } of [...early, ...late]) assert(Buffer.from(whole).equals(bytes))
      for (const { bytes } of await readAll([['Range', 'bytes=100001-1900006']]))
        assert(Buffer.from(bytes).equals(whole.subarray(100_001, 1_900_007)))
      const sendsFiles = place === 'disk' && process.platform === 'linux'
      assert.deepEqual(
        late.map(({ files }) => files > 0),
        [false, sendsFiles, false, sendsFiles],
      )
      assert.deepEqual([cache.forwarded.length, readdirSync(folder)], [1, []])
    })

    test('outlasts its removal for a slow reader, while others come and go', async () => {
      const cache = cacheFor(place)
      const finish = await slowReader(cache)
      await download(cache.other)
      cache.store.purge(() => true)
      cache.pass(60_000)
      assert.deepEqual(cache.closed, [])
      for (let i = 0; i < 10; i++) await download(cache.other, `/${i}`)
      await finish()
      cache.store.purge(() => true)
      cache.pass(60_000)
      assert.equal(new Set(cache.closed).size, place === 'disk' ? 11 : 0)
    })
  })

test('slow readers of removed bodies are cut off beyond their share of the memory', async () => {
  const cache = cacheFor('memory')
  for (const path of ['/a', '/b']) await download(cache, path)
  const readers = [await slowReader(cache, '/a'), await slowReader(cache, '/b')]
  cache.store.purge(() => true)
  for (let i = 0; i < 10; i++) await download(cache.other, `/${i}`)
  await readers[0]!()
  await assert.rejects(readers[1]!(), { code: 'net/unreachable' })
})

test('a body fills the scattered pages that others have left', async () => {
  const text = Array.from({ length: 8000 }, (_, i) => i).join()
  const cache = createTestCache(({ target }) =>
    target === '/' ? { ...cacheable(text), body: stream(...text.match(/.{1,3072}/g)!) } : cacheable('small'),
  )
  for (let i = 0; i < 30; i++) await cache.get(`/${i}`)
  cache.state.storeOf('shop').purge(() => true)
  cache.pass(60_000)
  assert.equal((await cache.get('/')).text, text)
})

test('tiny chunks count with their objects against the memory for arriving bodies', async () => {
  const text = 'ab'.repeat(1000)
  const cache = createTestCache(() => ({ ...cacheable(''), body: stream(...text), sizeBytes: undefined }))
  assert.equal((await cache.get('/')).text, text)
  assert.equal(cache.state.storeOf('shop').usage().entries, 0)
})

describe('a file', () => {
  test('is not fetched to its end for nobody, but for a reader in another thread', async () => {
    let [arrived, ended] = [0, 0]
    const cache = cacheFor('disk', async function* () {
      try {
        yield* arriving(async () => void arrived++)
      } finally {
        ended++
      }
    })
    for await (const _ of await bodyOf(cache)) break
    await eventually('the fetch ends', async () => ended === 1)
    assert(arrived < chunks / 2, `${arrived} chunks`)
    const leaving = await bodyOf(cache, '/wanted')
    const finish = await slowReader(cache.other, '/wanted')
    for await (const _ of leaving) break
    await finish()
  })

  test('is given up when the disk does not take it', async () => {
    const cache = cacheFor('disk', undefined, { write: () => Promise.reject(new Error('full')) })
    await assert.rejects(download(cache), /full/)
    cache.pass(5000)
    assert.deepEqual([cache.store.usage().entries, cache.closed.length], [0, 1])
  })

  test('makes room for others when no thread has used it for the longest time', async () => {
    const cache = cacheFor('disk')
    for (const path of ['/0', '/1', '/2']) await download(cache, path)
    for (const path of ['/0', '/3', '/0', '/2', '/1']) await download(cache.other, path)
    assert.deepEqual(
      cache.forwarded.map(({ target }) => target),
      ['/0', '/1', '/2', '/3', '/1'],
    )
    assert.equal(
      createBodyFiles({ bytesMax: 3 * whole.length, folder, spareShare: 0 }).open(2 * whole.length, 1),
      undefined,
    )
  })

  test('is closed although the thread of a reader has ended', async () => {
    const cache = cacheFor('disk')
    await download(cache)
    await slowReader(cache.other)
    cache.store.purge(() => true)
    cache.other.end()
    cache.pass(5000)
    assert.equal(cache.closed.length, 1)
  })
})
