// Rate limits that threads share, each with a key and a rate of its own.
//
// Their periods last up to hours, so two keys must not share a budget as they may in concurrent-rate-limiter.ts. A slot
// therefore has a tag of its key, beside the time at which its whole burst is available again (GCRA, ITU-T I.371).
// A new key takes the slot of its set that is closest to that time, and a forgotten key starts afresh.

import { seededHash } from '../seeded-hash.ts'
import type { SharedRates } from './concurrent-rate-limiter.ts'

export interface Rate {
  readonly count: number
  readonly periodS: number
}

const [sets, ways] = [16_384, 8]
const slots = sets * ways

export function allocateKeyedRates(seed: number): SharedRates {
  return { table: new SharedArrayBuffer((8 + 4) * slots), seed }
}

const intervalNsOf = ({ count, periodS }: Rate): bigint => BigInt(Math.floor((periodS * 1e9) / count))

export class KeyedRates {
  readonly #freeAt: BigInt64Array
  readonly #tags: Int32Array
  readonly #seed: number

  constructor({ table, seed }: SharedRates) {
    this.#freeAt = new BigInt64Array(table, 0, slots)
    this.#tags = new Int32Array(table, this.#freeAt.byteLength)
    this.#seed = seed
  }

  /** Returns whether `key` is allowed one more event. `now` is in ms, on a clock that all threads share. */
  take(key: string, rate: Rate, now: number): boolean {
    const slot = this.#slotOf(key)
    const nowNs = BigInt(Math.round(now * 1e3)) * 1000n
    const intervalNs = intervalNsOf(rate)
    for (;;) {
      const before = Atomics.load(this.#freeAt, slot)
      const after = (before < nowNs ? nowNs : before) + intervalNs
      if (after - nowNs > intervalNs * BigInt(rate.count)) return false
      if (Atomics.compareExchange(this.#freeAt, slot, before, after) === before) return true
    }
  }

  refund(key: string, rate: Rate): void {
    Atomics.sub(this.#freeAt, this.#slotOf(key), intervalNsOf(rate))
  }

  reset(key: string): void {
    Atomics.store(this.#freeAt, this.#slotOf(key), 0n)
  }

  #slotOf(key: string): number {
    const first = (seededHash(key, this.#seed) & (sets - 1)) * ways
    const tag = seededHash(key, ~this.#seed) || 1
    for (;;) {
      let oldest = first
      for (let slot = first; slot < first + ways; slot++) {
        if (Atomics.load(this.#tags, slot) === tag) return slot
        if (this.#freeAt[slot]! < this.#freeAt[oldest]!) oldest = slot
      }
      const freeAt = Atomics.load(this.#freeAt, oldest)
      const other = Atomics.load(this.#tags, oldest)
      if (other === tag || Atomics.compareExchange(this.#tags, oldest, other, tag) !== other) continue
      Atomics.compareExchange(this.#freeAt, oldest, freeAt, 0n)
      return oldest
    }
  }
}
