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

/** The rates and `slip` may change while the limiter is in use. */
export interface LimitOptions {
  /** Answers per second for one prefix and name, and the size of a burst. 0 disables this limit. */
  readonly answersPerS: number
  /** Limit for all names of a prefix together; 0 disables it. */
  readonly prefixAnswersPerS: number
  /** Queries per second from one prefix above which large answers are truncated; 2000 by default. */
  readonly floodQueriesPerS?: number
  /** Which answers above the rate are sent truncated: 1 for all, 2 for every second one, 0 for none. */
  readonly slip: number
  /** Number of buckets for names, and of those for prefixes: a power of two. Each takes 16 octets. */
  readonly buckets: number
  /** Random value that hides which prefixes share a bucket. */
  readonly seed: number
  /** Milliseconds from any origin. The limiter ignores steps backwards. */
  now(): number
  /** Called for each answer that was not sent in full. */
  onLimited?(address: Uint8Array, result: 'slip' | 'drop'): void
}

/** `small`: the answer may be sent if it hardly exceeds the query (`amplificationMax`). */
export type LimitResult = 'send' | 'small' | 'slip' | 'drop'

/** Octets of an answer for each octet of its query, above which a flood is amplified. */
export const amplificationMax = 1.5

export interface Limiter {
  /** The buckets, for the add-on that shares them (native/rate-limit.h). */
  readonly memory: Uint8Array
  readonly buckets: number
  readonly seed: number
  /** Writes the time of the buckets in ms and the three rates. */
  putRates(into: Float64Array, at: number): void
  /** Counts an answer to `address` (4 or 16 octets) with the key of `limitKeyOf`. */
  check(address: Uint8Array, limitKey: number): LimitResult
}

/** Prefixes that usually belong to one network: /24 and /56. */
const prefixBytes = { ipv4: 3, ipv6: 7 }
/** Burst after a pause, in seconds of the rate: one, as in BIND. */
const defaultBurstS = 1
/** Number of adjacent slots that can hold a bucket. */
const slotsPerKey = 4
const bucketBytes = 16

/** A flood is noticed after a quarter of a second's worth of queries, and over a second after it ended. */
const flood = { burstS: 0.25, debtS: 1 }

export function createLimiter(options: LimitOptions): Limiter {
  const { buckets, seed, floodQueriesPerS = 2000 } = options
  assert(buckets >= slotsPerKey && (buckets & (buckets - 1)) === 0, 'the number of buckets is a power of two')
  // Separate tables, so that random names do not evict the bucket of their own prefix.
  const memory = new Uint8Array(3 * bucketBytes * buckets)
  const tableAt = (index: number) => memory.subarray(index * bucketBytes * buckets)
  const names = createTable(buckets, tableAt(0))
  const prefixes = createTable(buckets, tableAt(1))
  const floods = createTable(buckets, tableAt(2), flood)
  let slipped = 0
  let clockMs = options.now()
  // Slots are evicted by age, so time must never run ahead and then back.
  let nowMs = 1
  const advance = (): number => {
    const clockNowMs = options.now()
    if (clockNowMs > clockMs) nowMs += clockNowMs - clockMs
    clockMs = clockNowMs
    return nowMs
  }
  return {
    memory,
    buckets,
    seed,
    putRates(into, at) {
      into[at] = advance()
      into[at + 1] = options.answersPerS
      into[at + 2] = options.prefixAnswersPerS
      into[at + 3] = floodQueriesPerS
    },
    check(address, limitKey) {
      const { slip, answersPerS, prefixAnswersPerS } = options
      if ((answersPerS === 0 && prefixAnswersPerS === 0) || isLoopback(address)) return 'send'
      advance()
      const prefix = hashOctets(seed, address, address.length === 4 ? prefixBytes.ipv4 : prefixBytes.ipv6)
      // Always counts in all tables.
      const forName = answersPerS === 0 || names.take(mix(prefix, limitKey), answersPerS, nowMs)
      const forPrefix = prefixAnswersPerS === 0 || prefixes.take(mix(prefix, 0), prefixAnswersPerS, nowMs)
      const isCalm = floodQueriesPerS === 0 || floods.take(mix(prefix, 0), floodQueriesPerS, nowMs)
      if (forName && forPrefix) return isCalm ? 'send' : 'small'
      if (slip === 0) return 'drop'
      slipped = (slipped + 1) % slip
      return slipped === 0 ? 'slip' : 'drop'
    },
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

interface Table {
  /** Takes a token from the bucket of `key`, which refills at `perS`. Returns false if it is empty. */
  take(key: number, perS: number, nowMs: number): boolean
}

/** `burstS` is the size of a full bucket and `debtS` that of an overdrawn one, in seconds of the rate. */
function createTable(
  buckets: number,
  { buffer, byteOffset }: Uint8Array,
  { burstS = defaultBurstS, debtS = 0 } = {},
): Table {
  const seenAt = new Float64Array(buffer, byteOffset, buckets)
  const keys = new Int32Array(buffer, byteOffset + 8 * buckets, buckets)
  const tokens = new Float32Array(buffer, byteOffset + 12 * buckets, buckets)
  /** Returns the slot of `key`, or the least recently used of its candidates. */
  const slotOf = (key: number): number => {
    const first = key & (buckets - 1) & ~(slotsPerKey - 1)
    let oldest = first
    for (let at = first; at < first + slotsPerKey; at++) {
      if (keys[at] === key) return at
      if (seenAt[at]! < seenAt[oldest]!) oldest = at
    }
    return oldest
  }
  return {
    take(key, perS, nowMs) {
      const at = slotOf(key)
      const full = perS * burstS
      const known = keys[at] === key && seenAt[at] !== 0
      const grown = ((nowMs - seenAt[at]!) / 1000) * perS
      const left = known ? Math.min(full, tokens[at]! + grown) : full
      keys[at] = key
      seenAt[at] = nowMs
      tokens[at] = left < 1 && debtS === 0 ? left : Math.max(left - 1, -perS * debtS)
      return left >= 1
    },
  }
}

function hashOctets(seed: number, octets: Uint8Array, count: number): number {
  let hash = seed ^ octets.length
  for (let i = 0; i < count; i++) hash = Math.imul(hash ^ octets[i]!, 0x01000193)
  return hash
}

/** Combines both with the finalizer of MurmurHash3, so that neighbouring prefixes spread over the table. */
function mix(a: number, b: number): number {
  let hash = Math.imul(a, 0x85ebca6b) ^ b
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
