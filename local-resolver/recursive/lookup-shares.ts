// Shares the concurrent look-ups between clients, and those of one client between domains: a router is one client for
// all its devices.
//
// A client never holds more look-ups than it leaves free. Its share also shrinks while they fail, because look-ups of
// dead domains would fill the queue of a forwarder, which is much shorter than ours.

import { LRUCache } from 'lru-cache'
import { entriesUpTo } from '../../base/cache-bound.ts'
import { ancestorOf, type Name } from '../../resolver/wire/name.ts'

/** Each look-up takes about 20 kB with its sockets. */
const lookUpsMax = 2000
/** The minimum is below the 100 streams that RFC 9113 §6.5.2 recommends for a server of HTTP/2. */
const perClient = { min: 60, max: 1000 }
const perDomain = { min: 10, max: 400 }
/** Longer than a look-up can take. */
const failuresKeptMs = 10_000

const domainKey = (client: string, name: Name): string => `${client} ${ancestorOf(name, 2)}`

export class LookUpShares {
  readonly #now: () => number
  readonly #open = new Map<string, number>()
  /** Failures minus successes, and the time of the last failure. */
  readonly #failures = new LRUCache<string, { count: number; at: number }>(entriesUpTo(lookUpsMax))
  #total = 0

  constructor(now: () => number) {
    this.#now = now
  }

  isUsedUp(client: string, name: Name): boolean {
    if (this.#total < perDomain.min) return false
    const own = this.#open.get(client) ?? 0
    if (own >= lookUpsMax - this.#total) return true
    if (own < perDomain.min) return false
    return this.#isFull(client, perClient) || this.#isFull(domainKey(client, name), perDomain)
  }

  /** Counts a look-up, and returns the function that ends it. */
  begin(client: string, name: Name): (hasFailed: boolean) => void {
    const keys = [client, domainKey(client, name)]
    this.#total++
    for (const key of keys) this.#open.set(key, (this.#open.get(key) ?? 0) + 1)
    return hasFailed => {
      this.#total--
      for (const key of keys) this.#end(key, hasFailed)
    }
  }

  #end(key: string, hasFailed: boolean): void {
    const left = this.#open.get(key)! - 1
    if (left > 0) this.#open.set(key, left)
    else this.#open.delete(key)
    const count = this.#failureCount(key)
    if (hasFailed) this.#failures.set(key, { count: Math.min(count + 1, perClient.max), at: this.#now() })
    else if (count > 0) this.#failures.get(key)!.count--
  }

  #isFull(key: string, { min, max }: typeof perClient): boolean {
    return (this.#open.get(key) ?? 0) >= Math.max(min, max - this.#failureCount(key))
  }

  #failureCount(key: string): number {
    const failures = this.#failures.get(key)
    return failures !== undefined && this.#now() - failures.at < failuresKeptMs ? failures.count : 0
  }
}
