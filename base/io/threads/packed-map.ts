// An immutable map from strings to JSON values in shared memory, so that a large table exists once for all threads.

import { randomInt } from 'node:crypto'
import { seededHash } from '../../seeded-hash.ts'
import { createSieve } from '../../sieve-cache.ts'
import { pieceSize, type Work } from '../../work-in-steps.ts'

export interface MapMemory {
  /** A table with linear probing. A slot has the hash of a key, and the start and end of its entry. */
  readonly slots: Uint32Array<SharedArrayBuffer>
  /** Each entry is the JSON of `[key, value]`. */
  readonly entries: SharedArrayBuffer
  readonly size: number
  readonly seed: number
}

const slotWords = 3
const parsedBytesMax = 1024 * 1024

export function* packMap(map: ReadonlyMap<string, unknown>): Work<MapMemory> {
  let sizeBytes = 0
  let steps = 0
  for (const entry of map) {
    sizeBytes += Buffer.byteLength(JSON.stringify(entry))
    if (++steps % pieceSize === 0) yield
  }
  const memory = {
    slots: new Uint32Array(new SharedArrayBuffer(4 * slotWords * (2 * map.size + 1))),
    entries: new SharedArrayBuffer(sizeBytes),
    size: map.size,
    seed: randomInt(2 ** 30),
  }
  const { slots } = memory
  const entries = Buffer.from(memory.entries)
  let start = 0
  for (const entry of map) {
    const hash = seededHash(entry[0], memory.seed) >>> 0
    let slot = (hash * slotWords) % slots.length
    while (slots[slot + 2] !== 0) slot = (slot + slotWords) % slots.length
    const end = start + entries.write(JSON.stringify(entry), start)
    slots.set([hash, start, end], slot)
    start = end
    if (++steps % pieceSize === 0) yield
  }
  return memory
}

export class SharedMap<Value> {
  readonly size: number
  readonly #memory: MapMemory
  readonly #parsed = createSieve<{ value: Value; sizeBytes: number }>({
    bytesMax: parsedBytesMax,
    bytesOf: ({ sizeBytes }) => sizeBytes,
  })

  constructor(memory: MapMemory) {
    this.#memory = memory
    this.size = memory.size
  }

  get(key: string): Value | undefined {
    if (this.size === 0) return undefined
    const { slots, entries, seed } = this.#memory
    const hash = seededHash(key, seed) >>> 0
    let slot = (hash * slotWords) % slots.length
    for (; slots[slot + 2] !== 0; slot = (slot + slotWords) % slots.length) {
      if (slots[slot] !== hash) continue
      const known = this.#parsed.get(key)
      if (known !== undefined) return known.value
      const bytes = Buffer.from(entries, slots[slot + 1], slots[slot + 2]! - slots[slot + 1]!)
      const [found, value] = JSON.parse(bytes.toString()) as [string, Value]
      if (found !== key) continue
      this.#parsed.set(found, { value, sizeBytes: bytes.length })
      return value
    }
    return undefined
  }
}
