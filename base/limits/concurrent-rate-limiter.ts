// A rate limit for each client that several threads share, as RateLimiter is for one: a client's budget does not depend
// on the thread that it reaches.
//
// Shared memory has no map, so clients are hashed into a table. Two clients in one slot share a budget, which is rare,
// and nobody can choose it without the seed. A slot contains the time at which the whole burst is available again
// (GCRA, ITU-T I.371): one number, which threads change by compare and exchange.

import { seededHash } from '../seeded-hash.ts'

/** Each slot has 8 bytes. */
const slots = 65_536
/** A thread may read the clock before another one, and take its turn after it. */
const lagNsMax = 1_000_000_000n

export interface SharedRates {
  readonly table: SharedArrayBuffer
  /** Random, so that nobody can provoke slot collisions. */
  readonly seed: number
}

export function createSharedRates(seed: number): SharedRates {
  return { table: new SharedArrayBuffer(8 * slots), seed }
}

export class ConcurrentRateLimiter {
  readonly #freeAt: BigInt64Array
  readonly #seed: number
  /** Time between two events at the full rate. */
  #intervalNs = 0n
  #burstNs = 0n

  constructor({ table, seed }: SharedRates, perS: number, burst: number = perS) {
    this.#freeAt = new BigInt64Array(table)
    this.#seed = seed
    this.setRate(perS, burst)
  }

  setRate(perS: number, burst: number): void {
    this.#intervalNs = BigInt(Math.round(1e9 / perS))
    this.#burstNs = this.#intervalNs * BigInt(Math.max(1, Math.round(burst)))
  }

  /** Returns whether `client` is allowed one more event. `now` is in ms, and all threads must use the same clock. */
  take(client: string, now: number): boolean {
    const slot = this.#slotOf(client)
    const nowNs = BigInt(Math.round(now * 1e6))
    for (;;) {
      const before = Atomics.load(this.#freeAt, slot)
      const ahead = before - nowNs
      // A value far more than a burst ahead stems from another rate or clock, so the slot counts as unused.
      const from = ahead < 0n || ahead > this.#burstNs + lagNsMax ? nowNs : before
      const after = from + this.#intervalNs
      if (after - nowNs > this.#burstNs) return false
      if (Atomics.compareExchange(this.#freeAt, slot, before, after) === before) return true
    }
  }

  #slotOf(client: string): number {
    return seededHash(client, this.#seed) & (slots - 1)
  }
}
