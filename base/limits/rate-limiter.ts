// A rate limit for each client: one token bucket per client, for a bounded number of clients.
//
// A client that uses more networks than are kept finds full buckets, but then has only the burst of each. A limit on
// all clients together must stand beside this one.

import type { LRUCache } from 'lru-cache'
import { boundedCache } from '../cache-bound.ts'
import { TokenBucket } from './token-bucket.ts'

export interface RateLimiterOptions {
  readonly perS: number
  /** Number of events allowed at once. Defaults to `perS`. */
  readonly burst?: number
  readonly clientsMax: number
}

export class RateLimiter {
  #options: RateLimiterOptions
  readonly #buckets: LRUCache<string, TokenBucket>

  constructor(options: RateLimiterOptions) {
    this.#options = options
    this.#buckets = boundedCache(options.clientsMax)
  }

  /** Changes the rate. Every client starts with a full bucket again. */
  setRate(perS: number, burst: number): void {
    this.#options = { ...this.#options, perS, burst }
    this.#buckets.clear()
  }

  /** Returns whether `client` is allowed one more event. `now` is in ms. */
  take(client: string, now: number): boolean {
    let bucket = this.#buckets.get(client)
    if (bucket === undefined) {
      bucket = new TokenBucket(this.#options.perS, now, this.#options.burst)
      this.#buckets.set(client, bucket)
    }
    return bucket.take(now)
  }

  /** Counts the last event of `client` `times` more. */
  charge(client: string, times: number): void {
    this.#buckets.peek(client)?.charge(times)
  }
}
