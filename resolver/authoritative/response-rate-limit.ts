// Response rate limiting: limits the number of answers per client network.
//
// An attacker who forges the address of a victim makes the server flood the victim. Answers over UDP are therefore
// counted per client prefix and name. Missing names of a zone count as one name, so random names cannot avoid the
// limit. Above the rate, an answer is truncated or replaced by a cookie, which is no larger than the query and makes
// a real client retry over TCP or with the cookie. BIND and NSD work the same way (Vixie, ISC-TN-2012-1).
//
// A large resolver asks for many names and stays below that limit, but so does a forged flood. Floods are therefore
// limited by size: a network that sends more than `floodQueriesPerS` gets only answers that hardly exceed their
// queries.
//
// Token buckets are in tables of fixed size. A flood of addresses can evict the buckets of others, but cannot lift
// its own limit.

import { assert } from '../../base/fault.ts'
import { finalize } from '../../base/seeded-hash.ts'
import { foldCase, type Name } from '../wire/name.ts'
import type { ZoneResult } from '../zone/lookup-result.ts'

/** The rates and `slip` may change while the limiter is in use. */
export interface LimitOptions {
  /** Rate and burst size for one prefix and name. 0 disables the limit. */
  readonly answersPerS: number
  /** Rate for one prefix across all names. 0 disables the limit. */
  readonly prefixAnswersPerS: number
  /** Queries per second from one prefix above which large answers are truncated; 2000 by default. */
  readonly floodQueriesPerS?: number
  /** Answers above the rate are sent truncated: all of them for 1, every second one for 2, none for 0. */
  readonly slip: number
  /** Buckets per table, 16 octets each. Must be a power of two. */
  readonly buckets: number
  /** Tables from `allocateLimitTables`. Limiters that share them need the same seed and monotonic clock. */
  readonly tables?: SharedArrayBuffer
  /** Random seed that hides which prefixes share a bucket. */
  readonly seed: number
  /** Returns milliseconds from any origin. The limiter ignores steps backwards. */
  now(): number
  /** Called for each answer that was truncated or dropped. */
  onLimited?(address: Uint8Array, result: 'slip' | 'drop'): void
}

/** `small`: the answer may be sent if it hardly exceeds the query (`amplificationMax`). */
export type LimitResult = 'send' | 'small' | 'slip' | 'drop'

/** Ratio of answer size to query size above which an answer amplifies a flood. */
export const amplificationMax = 1.5

/** A /24 or a /56 usually belongs to one network. */
const prefixBytes = { ipv4: 3, ipv6: 7 }
/** Adjacent slots probed for a bucket. */
const slotsPerKey = 4
const slotBytes = 16

/** `burstS` is the size of a full bucket and `debtS` that of an overdrawn one, in seconds of the rate. */
interface BucketShape {
  readonly burstS: number
  readonly debtS: number
}

/** A client may use a second's worth of answers at once, as in BIND. */
const usual: BucketShape = { burstS: 1, debtS: 0 }
/** Detects a flood after a quarter of a second's worth of queries, and resets a second after it ends. */
const flood: BucketShape = { burstS: 0.25, debtS: 1 }

/** Threads use the tables without a lock: a lost update costs one token. */
export function allocateLimitTables(buckets: number): SharedArrayBuffer {
  return new SharedArrayBuffer(3 * slotBytes * buckets)
}

export class ResponseRateLimit {
  readonly #options: LimitOptions
  /** A separate table, so that random names do not evict the bucket of their own prefix. */
  readonly #names: Buckets
  readonly #prefixes: Buckets
  readonly #floods: Buckets
  #slipped = 0
  #clockMs: number
  /** Never decreases, because slots are evicted by age. */
  #nowMs = 1

  constructor(options: LimitOptions) {
    const { buckets, tables = allocateLimitTables(buckets) } = options
    assert(
      buckets >= slotsPerKey && (buckets & (buckets - 1)) === 0,
      'the number of buckets is a power of two',
    )
    this.#options = options
    this.#names = new Buckets(tables, 0, buckets, usual)
    this.#prefixes = new Buckets(tables, 1, buckets, usual)
    this.#floods = new Buckets(tables, 2, buckets, flood)
    this.#clockMs = options.now()
    if (options.tables !== undefined) this.#nowMs += this.#clockMs
  }

  /** Counts an answer to `address` (4 or 16 octets) with the key of `limitKeyOf`. */
  check(address: Uint8Array, limitKey: number): LimitResult {
    const { seed, slip, answersPerS, prefixAnswersPerS, floodQueriesPerS = 2000 } = this.#options
    if ((answersPerS === 0 && prefixAnswersPerS === 0) || isLoopback(address)) return 'send'
    const nowMs = this.#advance()
    const prefix = hashOctets(seed, address, address.length === 4 ? prefixBytes.ipv4 : prefixBytes.ipv6)
    const prefixKey = mix(prefix, 0)
    // An answer counts in all tables, whatever the first one says.
    const forName = answersPerS === 0 || this.#names.take(mix(prefix, limitKey), answersPerS, nowMs)
    const forPrefix = prefixAnswersPerS === 0 || this.#prefixes.take(prefixKey, prefixAnswersPerS, nowMs)
    const isFlood = floodQueriesPerS !== 0 && !this.#floods.take(prefixKey, floodQueriesPerS, nowMs)
    if (forName && forPrefix) return isFlood ? 'small' : 'send'
    if (slip === 0) return 'drop'
    this.#slipped = (this.#slipped + 1) % slip
    return this.#slipped === 0 ? 'slip' : 'drop'
  }

  #advance(): number {
    const clockMs = this.#options.now()
    if (clockMs > this.#clockMs) this.#nowMs += clockMs - this.#clockMs
    this.#clockMs = clockMs
    return this.#nowMs
  }
}

/** Packets from another machine cannot have these addresses: 127.0.0.0/8, ::1 and ::ffff:127.0.0.0/104. */
function isLoopback(address: Uint8Array): boolean {
  if (address.length === 4) return address[0] === 127
  if (address[0] !== 0 || address.subarray(1, 10).some(octet => octet !== 0)) return false
  if (address[10] === 0xff && address[11] === 0xff) return address[12] === 127
  return address[15] === 1 && address.subarray(10, 15).every(octet => octet === 0)
}

/**
 * Hashes the name under which an answer is counted. `kind` separates, for example, the missing names of a zone from
 * answers at its apex.
 */
export function limitKeyOf(kind: number, foldedName: string): number {
  let hash = 0x811c9dc5 ^ kind
  for (let i = 0; i < foldedName.length; i++) hash = Math.imul(hash ^ foldedName.charCodeAt(i), 0x01000193)
  return hash
}

/**
 * Returns the key for the result of a look-up of `name` (in lower case) in the zone `apex`. The missing names of a zone
 * share one key, and so do all names that a wildcard, DNAME, delegation or site answers. Otherwise random names would
 * never reach the limit.
 */
export function limitKeyFor(found: ZoneResult, name: Name, apex: Name | undefined): number {
  switch (found.kind) {
    case 'error':
      return limitKeyOf(0, '')
    case 'nxdomain':
      return limitKeyOf(1, apex ?? '')
    case 'nodata':
      return limitKeyOf(2, apex ?? '')
    case 'referral':
      return limitKeyOf(3, foldCase(found.authorities[0]?.name ?? name))
    case 'site':
      return limitKeyOf(4, found.site)
    case 'answer':
      return limitKeyOf(3, found.through ?? name)
  }
}

/** The slots of one key lie side by side, so that a look-up reads little memory. */
class Buckets {
  readonly #shape: BucketShape
  readonly #mask: number
  /** Three views share the 16 octets of each slot: the time of its last use, its key, and its tokens. */
  readonly #seenAt: Float64Array
  readonly #keys: Int32Array
  readonly #tokens: Float32Array

  constructor(memory: SharedArrayBuffer, table: number, count: number, shape: BucketShape) {
    const at = table * slotBytes * count
    this.#shape = shape
    this.#mask = (count - 1) & ~(slotsPerKey - 1)
    this.#seenAt = new Float64Array(memory, at)
    this.#keys = new Int32Array(memory, at + 8)
    this.#tokens = new Float32Array(memory, at + 12)
  }

  /** Takes a token from the bucket of `key`, which refills at `perS`. Returns false if it is empty. */
  take(key: number, perS: number, nowMs: number): boolean {
    const { burstS, debtS } = this.#shape
    const slot = this.#slotOf(key)
    const seenAt = this.#seenAt[2 * slot]!
    const full = perS * burstS
    const isKnown = this.#keys[4 * slot] === key && seenAt !== 0
    const left = isKnown ? Math.min(full, this.#tokens[4 * slot]! + ((nowMs - seenAt) / 1000) * perS) : full
    this.#keys[4 * slot] = key
    this.#seenAt[2 * slot] = nowMs
    this.#tokens[4 * slot] = left < 1 && debtS === 0 ? left : Math.max(left - 1, -perS * debtS)
    return left >= 1
  }

  /** Returns the slot of `key`, or the least recently used of its candidates. */
  #slotOf(key: number): number {
    const first = key & this.#mask
    let oldest = first
    for (let slot = first; slot < first + slotsPerKey; slot++) {
      if (this.#keys[4 * slot] === key) return slot
      if (this.#seenAt[2 * slot]! < this.#seenAt[2 * oldest]!) oldest = slot
    }
    return oldest
  }
}

function hashOctets(seed: number, octets: Uint8Array, count: number): number {
  let hash = seed ^ octets.length
  for (let i = 0; i < count; i++) hash = Math.imul(hash ^ octets[i]!, 0x01000193)
  return hash
}

/** Combines both with the finalizer of MurmurHash3, so that neighbouring prefixes spread over the table. */
function mix(a: number, b: number): number {
  return finalize(Math.imul(a, 0x85ebca6b) ^ b)
}
