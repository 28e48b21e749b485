// A rate limit for each client: one token bucket per client, for a bounded number of clients.
//
// A client that uses more networks than are kept finds full buckets, but then has only the burst of each. A limit on
// all clients together must stand beside this one.

import { TokenBucket } from './token-bucket.ts'

export interface RateLimiterOptions {
  readonly perS: number
  /** Number of events allowed at once. Defaults to `perS`. */
  readonly burst?: number
  readonly clientsMax: number
}

export class RateLimiter {
  #options: RateLimiterOptions
  /** Least recently used first. */
  readonly #buckets = new Map<string, TokenBucket>()
  /** Requests often come in a row from one client, and the order then needs no change. */
  #latest: string | undefined

  constructor(options: RateLimiterOptions) {
    this.#options = options
  }

  /** Changes the rate. Every client starts with a full bucket again. */
  setRate(perS: number, burst: number): void {
    this.#options = { ...this.#options, perS, burst }
    this.#buckets.clear()
    this.#latest = undefined
  }

  /** Returns whether `client` is allowed one more event. `now` is in ms. */
  take(client: string, now: number): boolean {
    const { perS, burst, clientsMax } = this.#options
    const bucket = this.#buckets.get(client) ?? new TokenBucket(perS, now, burst)
    if (client !== this.#latest) {
      this.#buckets.delete(client)
      this.#buckets.set(client, bucket)
      this.#latest = client
      if (this.#buckets.size > clientsMax) this.#buckets.delete(this.#buckets.keys().next().value!)
    }
    return bucket.take(now)
  }

  /** Counts the last event of `client` `times` more. */
  charge(client: string, times: number): void {
    this.#buckets.get(client)?.charge(times)
  }
}
