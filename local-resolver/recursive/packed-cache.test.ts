import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import { PackedCache } from './packed-cache.ts'

const megabyte = 2 ** 20
const create = (bytesMax: number): PackedCache => new PackedCache(bytesMax, [1, 2])
const octets = (number: number, bytes: number): Buffer => Buffer.alloc(bytes, `${number} `)

describe('packed cache', () => {
  test('finds, replaces, deletes and lists like a map', async () => {
    const operation = fc.tuple(fc.constantFrom('set', 'set', 'delete', 'get'), fc.nat(400), fc.nat(3000))
    await fc.assert(
      fc.property(fc.array(operation, { minLength: 100, maxLength: 3000 }), operations => {
        const cache = create(64 * megabyte)
        const model = new Map<string, Buffer>()
        for (const [what, number, bytes] of operations) {
          const key = `key ${number}`
          if (what === 'set') {
            cache.set(key, octets(number, bytes))
            model.set(key, octets(number, bytes))
          } else if (what === 'delete') assert.equal(cache.delete(key), model.delete(key))
          else assert.deepEqual(cache.get(key), model.get(key))
        }
        assert.equal(cache.usage().entries, model.size)
        const listed = [...cache.list()].map(([key, value]) => [key, Buffer.from(value)] as const)
        assert.deepEqual(new Map(listed), model)
      }),
      { numRuns: 10, seed: 1 },
    )
  })

  test('a full cache keeps what is used, and evicts the oldest of the rest', () => {
    const cache = create(megabyte)
    for (let i = 0; i < 20_000; i++) {
      cache.set(`${i}`, octets(i, 200))
      assert.deepEqual(cache.get('7'), i < 7 ? undefined : octets(7, 200))
    }
    assert.equal(cache.get('8'), undefined)
    assert.deepEqual(cache.get('19999'), octets(19_999, 200))
    const { entries, bytes } = cache.usage()
    assert.ok(entries > 3000 && bytes < megabyte, `${entries} entries with ${bytes} bytes`)
  })

  test('entries that are replaced again and again take no more memory', () => {
    const cache = create(64 * megabyte)
    // The same few values, since others would wait for the garbage collection.
    const values = Array.from({ length: 7 }, (_, i) => octets(i, 1000))
    const before = process.memoryUsage().arrayBuffers
    for (let i = 0; i < 100_000; i++) cache.set(`${i % 10}`, values[i % 7]!)
    assert.ok(process.memoryUsage().arrayBuffers - before < 4 * megabyte)
    assert.deepEqual(cache.get('9'), values[99_999 % 7])
  })

  test('an entry that is too large is ignored, and the earlier one is gone', () => {
    const cache = create(megabyte)
    cache.set('a', octets(1, 10))
    cache.set('a', octets(2, megabyte))
    assert.equal(cache.get('a'), undefined)
    assert.deepEqual(cache.usage(), { entries: 0, bytes: 0 })
  })
})
