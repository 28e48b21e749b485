// A bounded cache of client locations by network. Look-ups return at once; missing entries are queued and filled
// later.
//
// Anybody can make up millions of prefixes, so found locations and requested prefixes have separate tables: only a
// found location evicts another, and a prefix without a result is not requested again soon. Eviction is by second
// chance (CLOCK), so entries in use stay longest.

import { isPublic, networkBitsOf } from './client-network.ts'
import { type ClientPrefix, networkOf } from './client-subnet.ts'
import { PrefixMap } from './prefix-map.ts'

export interface ClientLocationOptions {
  /** Maximum number of known networks. Twice as many requested ones are remembered. */
  readonly prefixesMax: number
  readonly waitingMax: number
  /** Older entries are looked up again; they are used until then. */
  readonly cacheTtlMs: number
}

interface Entry<Location> {
  readonly prefix: ClientPrefix
  readonly location: Location
  readonly storedAt: number
  isUsed: boolean
}

export class ClientLocationCache<Location> {
  readonly #options: ClientLocationOptions
  readonly #map = new PrefixMap<Entry<Location>>()
  /** In eviction order. */
  readonly #known = new Map<number, Entry<Location>>()
  /** Request times, oldest first. */
  readonly #requested = new Map<number, number>()
  readonly #waiting = new Map<number, ClientPrefix>()

  constructor(options: ClientLocationOptions) {
    this.#options = options
  }

  /** Returns the location of `client` and the number of bits that decided it. A missing or old entry is queued. */
  find(client: ClientPrefix, now: number): { location: Location | undefined; scopeBits: number } {
    const { value: entry, scopeBits } = this.#map.find(client.octets)
    if (entry === undefined || now - entry.storedAt >= this.#options.cacheTtlMs) this.#want(client, now)
    if (entry === undefined) return { location: undefined, scopeBits }
    entry.isUsed = true
    return { location: entry.location, scopeBits }
  }

  scopeBits({ octets }: ClientPrefix): number {
    return this.#map.find(octets).scopeBits
  }

  /** Removes and returns the prefix that has waited longest. */
  nextUnknown(): ClientPrefix | undefined {
    for (const [key, prefix] of this.#waiting) {
      this.#waiting.delete(key)
      return prefix
    }
    return undefined
  }

  takeUnknown(countMax: number): ClientPrefix[] {
    return Array.from({ length: Math.min(countMax, this.#waiting.size) }, () => this.nextUnknown()!)
  }

  /** `prefix` as `nextUnknown` returned it; undefined if no location was found. */
  set(prefix: ClientPrefix, location: Location | undefined, now: number): void {
    const key = keyOf(prefix)
    this.#known.delete(key)
    if (location === undefined) {
      this.#map.delete(prefix)
      return
    }
    if (this.#known.size >= this.#options.prefixesMax) this.#displace()
    const entry = { prefix, location, storedAt: now, isUsed: false }
    this.#known.set(key, entry)
    this.#map.set(prefix, entry)
  }

  stats(): { known: number; waiting: number } {
    return { known: this.#known.size, waiting: this.#waiting.size }
  }

  #want({ octets, bits }: ClientPrefix, now: number): void {
    const networkBits = networkBitsOf(octets)
    if (bits < networkBits) return
    const key = keyOf({ octets })
    const requestedAt = this.#requested.get(key)
    if (requestedAt !== undefined && now - requestedAt < this.#options.cacheTtlMs) return
    if (this.#waiting.size >= this.#options.waitingMax) return
    this.#requested.delete(key)
    this.#requested.set(key, now)
    if (this.#requested.size > 2 * this.#options.prefixesMax)
      this.#requested.delete(this.#requested.keys().next().value!)
    if (isPublic(octets)) this.#waiting.set(key, networkOf(octets, networkBits))
  }

  #displace(): void {
    for (const [key, entry] of this.#known) {
      this.#known.delete(key)
      if (!entry.isUsed) {
        this.#map.delete(entry.prefix)
        return
      }
      entry.isUsed = false
      this.#known.set(key, entry) // moved behind all others, so the loop ends after one round
    }
  }
}

/** Returns 24 bits of IPv4 or 48 bits of IPv6 as a number, which a double represents exactly. */
function keyOf({ octets }: { octets: Uint8Array }): number {
  const high = (octets[0]! << 16) | (octets[1]! << 8) | octets[2]!
  if (octets.length === 4) return high
  return 2 ** 48 + high * 2 ** 24 + ((octets[3]! << 16) | (octets[4]! << 8) | octets[5]!)
}
