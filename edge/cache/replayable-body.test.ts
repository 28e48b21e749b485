import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import type { Share } from '../../base/limits/fair-share.ts'
import { collect } from '../semantics/body.ts'
import { createSharedBody, type SharedBody } from './replayable-body.ts'
import { createStore, type Stored } from './response-store.ts'

const bodyBytes = 10_000

/** Memory for one user. */
class Room implements Share {
  freeBytes: number
  constructor(bytesMax: number) {
    this.freeBytes = bytesMax
  }
  acquire(bytes: number): boolean {
    if (bytes > this.freeBytes) return false
    this.freeBytes -= bytes
    return true
  }
  release(bytes: number): void {
    this.freeBytes += bytes
  }
}

/** Complete, in ten chunks. */
async function recorded(room: Room): Promise<SharedBody> {
  const source = (async function* () {
    for (let i = 0; i < 10; i++) yield new Uint8Array(bodyBytes / 10).fill(i)
  })()
  const body = createSharedBody(source, {
    mayKeep: () => true,
    aheadBytesMax: 0,
    share: room,
  })
  assert.equal(await body.kept, true)
  return body
}

/** A reader that took only the first chunk. */
async function slow(body: SharedBody) {
  const iterator = body.read()[Symbol.asyncIterator]()
  let bytes = (await iterator.next()).value!.length
  const rest = async (): Promise<number> => {
    for await (const chunk of { [Symbol.asyncIterator]: () => iterator }) bytes += chunk.length
    return bytes
  }
  return { iterator, rest }
}

const cut = (error: unknown): boolean => isFault(error, 'net/unreachable')

describe('a body that was removed from the store', () => {
  test('reserves memory while it has readers, and is read to its end', async () => {
    const room = new Room(2 * bodyBytes)
    const body = await recorded(room)
    const [one, other] = [await slow(body), await slow(body)]
    assert.equal(room.freeBytes, 2 * bodyBytes)
    body.setStored(false)
    assert.equal(room.freeBytes, bodyBytes)
    assert.equal(await one.rest(), bodyBytes)
    assert.equal(room.freeBytes, bodyBytes)
    await other.iterator.return!()
    assert.equal(room.freeBytes, 2 * bodyBytes)
    // A client that already has the response head.
    assert.equal((await collect(body.read({ start: 5, end: 9 }), 9)).length, 4)
    assert.equal(room.freeBytes, 2 * bodyBytes)
  })

  test('cuts off its readers if there is no memory, and no others', async () => {
    const room = new Room(2 * bodyBytes)
    const bodies = await Promise.all([1, 2, 3].map(() => recorded(room)))
    const readers = await Promise.all(bodies.map(slow))
    for (const body of bodies) body.setStored(false)
    await assert.rejects(readers[2]!.rest(), cut)
    await assert.rejects(collect(bodies[2]!.read(), bodyBytes), cut)
    assert.deepEqual(await Promise.all([readers[0]!.rest(), readers[1]!.rest()]), [bodyBytes, bodyBytes])
    // Revalidated meanwhile, so it is in the store again.
    bodies[2]!.setStored(true)
    const again = await slow(bodies[2]!)
    assert.equal(room.freeBytes, 2 * bodyBytes)
    assert.equal(await again.rest(), bodyBytes)
  })

  test('is notified by the store in every case', async () => {
    const room = new Room(100 * bodyBytes)
    const held = (): number => 100 - room.freeBytes / bodyBytes
    const store = createStore(12 * bodyBytes)
    const put = async (key: string, more: Partial<Stored> = {}): Promise<Stored> => {
      const body = more.body ?? (await recorded(room))
      const stored = { fields: [], names: [], variant: '', ...more, body } as unknown as Stored
      store.put(key, stored)
      return stored
    }
    const replaced = await put('/replaced')
    const renewed = await put('/renewed')
    const readers = [
      await slow(replaced.body),
      await slow(renewed.body),
      await slow((await put('/removed')).body),
    ]
    await put('/renewed', { ...renewed })
    assert.equal(held(), 0)
    await put('/replaced')
    store.remove('/removed')
    assert.equal(held(), 2)
    store.shrink(0)
    assert.equal(held(), 3)
    const refused = await put('/', { variant: 'x'.repeat(3 * bodyBytes) })
    readers.push(await slow(refused.body))
    assert.equal(held(), 4)
    for (const { rest } of readers) assert.equal(await rest(), bodyBytes)
    assert.equal(held(), 0)
  })
})

test('a small body becomes one chunk, but not under a reader', async () => {
  const body = await recorded(new Room(0))
  const reader = body.read()[Symbol.asyncIterator]()
  await reader.next()
  assert.equal(body.singleChunk(), undefined)
  await reader.return!()
  const [before, unread] = [await collect(body.read(), bodyBytes), body.read({ start: 500, end: 2500 })]
  assert.deepEqual(body.singleChunk(), before)
  assert.deepEqual(await collect(unread, bodyBytes), before.slice(500, 2500))
})
