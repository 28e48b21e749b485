// Compressed variants in the memory that all threads share.
//
// Within one process, a file, coding and effort always give the same bytes. So each thread remembers the tags and sizes
// that it has seen, and a revalidation copies nothing.
//
// The ETag consists of CID, coding and a hash of the compressed bytes. Without the hash, edges with different zlib
// versions would use one strong tag for different bytes, and a download resumed at another edge would be corrupted (RFC
// 9110 §8.8.1).

import { hash } from 'node:crypto'
import { type CacheMemory, SharedCache } from '../../base/io/threads/byte-cache.ts'
import { createSieve } from '../../base/sieve-cache.ts'
import { detachedString } from '../semantics/detached-string.ts'
import type { Coding } from './accept-encoding.ts'
import type { Effort } from './compress.ts'

export interface Variant {
  /** A strong ETag with quotes. */
  readonly tag: string
  readonly sizeBytes: number
  /** Returns the bytes by this method of `SharedCache`; undefined if they have been evicted. */
  read(method: 'get' | 'lend'): Uint8Array | undefined
}

export interface CompressedFile {
  readonly tag: string
  readonly bytes: Uint8Array
}

type Known = Record<Coding, Variant | 'worthless' | undefined>

/** Hex digits of the hash that precedes a value's bytes. A variant that saves nothing has an empty value. */
const hashLength = 8
/** Room for some 10,000 files. */
const knownBytesMax = 8 * 1024 * 1024

export class VariantStore {
  readonly #cache: SharedCache
  readonly #known = createSieve<Known>({ bytesMax: knownBytesMax, bytesOf: () => 500 })

  constructor(memory: CacheMemory) {
    this.#cache = new SharedCache(memory)
  }

  /** Returns the result of the best effort. */
  get(cid: string, coding: Coding): Variant | 'worthless' | undefined {
    return this.#known.get(cid)?.[coding] ?? this.#learn(cid, coding)
  }

  /** Unlike `get`, notices an eviction. */
  has(cid: string, coding: Coding): boolean {
    return this.#cache.sizeOf(keyOf(cid, coding, 'best')) !== undefined
  }

  /** Returns the best bytes of any effort. */
  read(cid: string, coding: Coding): CompressedFile | undefined {
    for (const effort of ['best', 'quick'] as const) {
      const value = this.#cache.get(keyOf(cid, coding, effort))
      if (value?.length) return { tag: tagOf(cid, coding, value), bytes: value.subarray(hashLength) }
    }
    return undefined
  }

  /** Returns the tag, also if the bytes are too many to keep. */
  set(cid: string, coding: Coding, effort: Effort, bytes: Uint8Array): string {
    const digits = Buffer.from(hash('sha256', bytes).slice(0, hashLength))
    this.#cache.set(keyOf(cid, coding, effort), [digits, bytes])
    return tagOf(cid, coding, digits)
  }

  setWorthless(cid: string, coding: Coding): void {
    this.#cache.set(keyOf(cid, coding, 'best'), [])
  }

  #learn(cid: string, coding: Coding): Variant | 'worthless' | undefined {
    const key = keyOf(cid, coding, 'best')
    const valueBytes = this.#cache.sizeOf(key)
    if (valueBytes === undefined) return undefined
    const known = this.#known.get(cid) ?? { br: undefined, zstd: undefined, gzip: undefined }
    this.#known.set(cid, known)
    if (valueBytes === 0) return (known[coding] = 'worthless')
    const digits = this.#cache.get(key, 0, hashLength)
    if (!digits?.length) return undefined
    const sizeBytes = valueBytes - hashLength
    const read: Variant['read'] = method => {
      const bytes = this.#cache[method](key, hashLength)
      return bytes?.length === sizeBytes ? bytes : (known[coding] = undefined)
    }
    return (known[coding] = { tag: tagOf(cid, coding, digits), sizeBytes, read })
  }
}

function keyOf(cid: string, coding: Coding, effort: Effort): string {
  return [cid, coding, effort].join(' ')
}

function tagOf(cid: string, coding: Coding, value: Uint8Array): string {
  return detachedString(`"${cid}-${coding}-${String.fromCharCode(...value.subarray(0, hashLength))}"`)
}
