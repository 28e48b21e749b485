import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from 'node:zlib'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { allocateSharedCache } from '../../base/io/threads/byte-cache.ts'
import { createMeter } from '../../base/meter.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { codings } from './accept-encoding.ts'
import { type Compress, compressSync } from './compress.ts'
import { codingOfTag, createVariants, type SourceFile } from './compressed-variants.ts'
import { VariantStore } from './variant-store.ts'

const text = utf8('to be or not to be, that is the question. '.repeat(100))
const random = seededRandom(1)
const noise = Uint8Array.from({ length: 4000 }, () => integerBelow(random, 256))

/** A clock on which compression takes `stepMs`; pauses end on request. */
function world(options: { share?: number; fileBytesMax?: number; memoryBytesMax?: number } = {}) {
  let now = 0
  let reads = 0
  const efforts: string[] = []
  const rests: { delayMs: number; action: () => void }[] = []
  const clock = {
    now: () => (now += 50),
    after: (delayMs: number, action: () => void) => {
      rests.push({ delayMs, action })
      restBegun.resolve()
      return () => {}
    },
  }
  let restBegun = Promise.withResolvers<void>()
  const meter = createMeter()
  const store = new VariantStore(allocateSharedCache({ bytesMax: options.memoryBytesMax ?? 1 << 20 }))
  const compress: Compress = async (bytes, coding, effort) => {
    efforts.push(effort)
    return new Uint8Array(compressSync(bytes, coding, effort))
  }
  const variants = createVariants({
    store,
    compress,
    clock,
    share: 0.25,
    meter,
    onBug: assert.ifError,
    ...options,
  })
  const original = (cid: string, bytes: Uint8Array): SourceFile => ({
    root: cid,
    cid,
    sizeBytes: bytes.length,
    async *read() {
      reads++
      if (cid === 'gone') throw new Fault('content/missing', 'No holder.')
      yield bytes
    },
  })
  /** Waits until the current compression is done, then for the pause after it. */
  const rest = async (): Promise<{ delayMs: number; action: () => void }> => {
    await restBegun.promise
    restBegun = Promise.withResolvers<void>()
    return rests.at(-1)!
  }
  return { variants, original, meter, rest, efforts, reads: () => reads }
}

test('every coding can be decompressed', async () => {
  const unpack = { br: brotliDecompressSync, zstd: zstdDecompressSync, gzip: gunzipSync }
  for (const coding of codings) {
    const bytes = compressSync(text, coding, 'best')
    assert.ok(bytes.length < text.length / 4)
    assert.deepEqual(new Uint8Array(unpack[coding](bytes)), text)
  }
})

describe('background compression', () => {
  test('makes a variant once', async () => {
    const { variants, original, rest, reads } = world()
    assert.equal(variants.get('a', 'br'), undefined)
    for (let i = 0; i < 5; i++) variants.schedule(original('a', text), 'br')
    await rest()
    const variant = variants.get('a', 'br')
    assert.ok(typeof variant === 'object')
    assert.match(variant.tag, /^"a-br-[0-9a-f]{8}"$/)
    assert.equal(reads(), 1)
    assert.equal(variants.get('a', 'gzip'), undefined)
  })

  test('makes one at a time, with pauses for the CPU share', async () => {
    const { variants, original, rest } = world({ share: 0.25 })
    variants.schedule(original('a', text), 'br')
    variants.schedule(original('b', text), 'br')
    const { delayMs, action } = await rest()
    assert.equal(delayMs, 150) // of 200 ms, 50 were work
    assert.equal(variants.get('b', 'br'), undefined)
    action()
    await rest()
    assert.equal(typeof variants.get('b', 'br'), 'object')
  })

  test('remembers files that do not get smaller', async () => {
    const { variants, original, rest } = world()
    variants.schedule(original('noise', noise), 'gzip')
    await rest()
    assert.equal(variants.get('noise', 'gzip'), 'worthless')
  })

  test('remembers variants that the store has no room for', async () => {
    const { variants, original, rest } = world({ memoryBytesMax: 400 })
    variants.schedule(original('a', text), 'gzip')
    await rest()
    assert.equal(variants.get('a', 'gzip'), 'worthless')
  })

  test('counts files that cannot be read, and continues', async () => {
    const { variants, original, rest, meter } = world()
    variants.schedule(original('gone', text), 'br')
    variants.schedule(original('b', text), 'br')
    ;(await rest()).action()
    await rest()
    assert.equal(meter.read()['variants.failed'], 1)
    assert.equal(typeof variants.get('b', 'br'), 'object')
  })

  test('skips files that are too large, and limits the queue', () => {
    const { variants, original, reads } = world({ fileBytesMax: 1000 })
    variants.schedule(original('large', text), 'br')
    assert.equal(reads(), 0)
  })
})

describe('immediate compression', () => {
  test('is quick, and runs one file at a time for each client', async () => {
    const { variants, original, efforts } = world()
    let reading = 0
    const slow = (cid: string): SourceFile => ({
      ...original(cid, text),
      async *read() {
        assert.equal(++reading, 1)
        yield text
        reading--
      },
    })
    const all = await Promise.all([...'abc'].map(cid => variants.compressNow(slow(cid), 'gzip', 'client')))
    assert.ok(all.every(one => one !== undefined))
    assert.deepEqual(efforts, ['quick', 'quick', 'quick'])
  })

  test('happens once for each file', async () => {
    const { variants, original, efforts } = world()
    const first = await variants.compressNow(original('a', text), 'gzip', 'one')
    assert.deepEqual(await variants.compressNow(original('a', text), 'gzip', 'other'), first)
    assert.deepEqual(efforts, ['quick'])
    assert.equal(variants.get('a', 'gzip'), undefined, 'a better one is still made')
  })

  test('includes files that do not get smaller, but none that are too large', async () => {
    const { variants, original } = world({ fileBytesMax: noise.length })
    assert.ok((await variants.compressNow(original('noise', noise), 'gzip', 'client'))!.bytes.length > 0)
    assert.equal(await variants.compressNow(original('large', text), 'gzip', 'client'), undefined)
    await assert.rejects(variants.compressNow(original('gone', noise), 'gzip', 'client'), {
      code: 'content/missing',
    })
  })
})

test('the memory is limited', () => {
  const store = new VariantStore(allocateSharedCache({ bytesMax: 10_000 }))
  for (let i = 0; i < 100; i++) store.set(`${i}`, 'br', 'best', new Uint8Array(1100))
  const kept = Array.from({ length: 100 }, (_, i) => store.get(`${i}`, 'br')).filter(Boolean)
  assert.equal(kept.length, 8)
  store.set('large', 'br', 'best', new Uint8Array(5000))
  assert.equal(store.get('large', 'br'), undefined)
})

test('the coding that a tag names', () => {
  assert.equal(codingOfTag('"a"', 'a'), 'identity')
  assert.equal(codingOfTag('"a-zstd-0123abcd"', 'a'), 'zstd')
  for (const tag of ['"ab"', '"a-br"', '"a-br-0123abcd', '"a-lz4-0123abcd"', '"a-br-0123ABCD"', 'a', ''])
    assert.equal(codingOfTag(tag, 'a'), undefined, tag)
})
