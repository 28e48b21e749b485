// Signs answers as they are given, for a zone whose key this server holds.
//
// Answers that depend on the client cannot all be signed in advance. Each set is signed when it is first returned,
// and the signature is cached. Generated records deny a name or type (RFC 9824, RFC 4470), so the zone
// cannot be listed, and a query for a random name costs one signature. A denial's TTL is the lower of the SOA's TTL
// and its last field (RFC 9077). The SOA beside it gets the same TTL, because checkers report an RRSIG(SOA) that
// outlives its set.

import { LRUCache } from 'lru-cache'
import { types } from '../wire/codes.ts'
import { foldCase, type Name, nameBytesMax } from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { SigningKey } from './dnskey.ts'
import { nsecSet } from './nsec.ts'
import { signSet } from './rrsig.ts'

export interface OnlineOptions {
  /** More than one key signs during a rollover. */
  readonly keys: readonly SigningKey[]
  readonly lifetimeS: number
  /** How far signature inception is backdated. */
  readonly leadS: number
  /** Size of the LRU cache of signatures. */
  readonly cacheMax: number
}

export const defaultOnlineOptions = { lifetimeS: 7 * 86_400, leadS: 3600, cacheMax: 65_536 } as const

export interface OnlineSigner {
  /** Returns the set with signatures; the same object while the signatures are cached. */
  sign(set: Rrset, nowS: number): Rrset
  /** Denies the name, or all types except `present` at it, by one signed NSEC (RFC 9824 §3). */
  deny(denial: Denial, nowS: number): Rrset
  /** Numbers of signatures created and cached. */
  readonly counts: { readonly signed: number; readonly kept: number }
}

export type Denial = {
  /** Owner of the NSEC, spelled as in the question. */
  readonly name: Name
  /** End of the denied range. Defaults to the first name after `name`. */
  readonly next?: Name
  /** Whether the question named no name of the zone, so that clients can cause any number of such denials. */
  readonly isMissing?: boolean
  /**
   * The types do not include RRSIG, NSEC and NXNAME. A missing name has `none`, and an empty non-terminal an empty
   * list.
   */
  readonly present: readonly number[] | 'none'
  readonly ttlS: number
}

/** Cached denials of missing names, for each zone. */
const missingMax = 256

interface CacheEntry {
  readonly set: Rrset
  readonly inceptionAtS: number
  /** When a third of the lifetime is left, so that cached copies expire before the signature. */
  readonly renewAtS: number
}

/** `keys` must not be empty. */
export function createOnlineSigner(options: OnlineOptions): OnlineSigner {
  const cache = new LRUCache<string, CacheEntry>({ max: options.cacheMax })
  /**
   * Cache keys of sets. A zone returns the same object for the same set, so its content is read only once.
   */
  const ids = new WeakMap<Rrset, string>()
  /** Random names must not evict the zone's own signatures, which would also enlarge every IXFR. */
  let missing: LRUCache<string, CacheEntry> | undefined
  let signed = 0
  const cached = (within: typeof cache, id: string, nowS: number, unsigned: () => Rrset): Rrset => {
    const found = within.get(id)
    // After the clock went back, cached signatures begin in the future or last too long, so they are replaced.
    const isFresh =
      found !== undefined &&
      found.inceptionAtS <= nowS &&
      nowS < found.renewAtS &&
      nowS > found.renewAtS - options.lifetimeS
    if (isFresh) return found.set
    const fresh = signNow(unsigned(), options, nowS)
    signed++
    within.set(id, fresh)
    return fresh.set
  }
  return {
    sign(set, nowS) {
      const id = ids.get(set) ?? idOf(set)
      return cached(cache, id, nowS, () => {
        ids.set(set, id)
        return set
      })
    },
    deny({ name, next, present, ttlS, isMissing = present === 'none' }, nowS) {
      const within = isMissing ? (missing ??= new LRUCache({ max: missingMax })) : cache
      return cached(within, `NSEC ${ttlS} ${present} ${name}\0${next ?? ''}`, nowS, () =>
        nsecSet(name, next ?? nameAfter(name), present === 'none' ? [types.NXNAME] : present, ttlS),
      )
    },
    get counts() {
      return { signed, kept: cache.size }
    },
  }
}

/** Returns the TTL of a negative answer: the lower of the SOA's TTL and its last field (RFC 2308 §5). */
export function negativeTtlS(soa: Rrset): number {
  const [data] = soa.data
  return data?.kind === 'authority' ? Math.min(soa.ttlS, data.negativeS) : soa.ttlS
}

function signNow(set: Rrset, { keys, lifetimeS, leadS }: OnlineOptions, nowS: number): CacheEntry {
  const inceptionAtS = Math.max(0, Math.floor(nowS - leadS))
  // The TTL is added, so that a cached set expires before its signature (RFC 6781 §4.4.2).
  const expirationAtS = Math.floor(nowS + lifetimeS + set.ttlS)
  const signatures = keys.map(key => signSet(set, key, { inceptionAtS, expirationAtS }))
  return { set: { ...set, signatures }, inceptionAtS, renewAtS: nowS + (2 * lifetimeS) / 3 }
}

/** Returns the signed content as a string. Because it is the cache key, a changed zone needs no invalidation. */
function idOf({ name, type, ttlS, data }: Rrset): string {
  let id = `${type} ${ttlS} ${name}\0`
  for (const one of data) id += `${latin1(one)}\n`
  return id
}

function latin1(data: RecordData): string {
  const octets = dataOctets(data)
  return `${octets.length} ${Buffer.from(octets.buffer, octets.byteOffset, octets.length).toString('latin1')}`
}

/** Returns the first name after `name` in canonical order: `\000.name` if that is not too long. */
export function nameAfter(name: Name): Name {
  return name.length + 2 <= nameBytesMax ? (`\x01\0${name}` as Name) : nameBeyond(name)
}

/**
 * Returns the first name after `name` and everything below it: `\000` is appended to the first label. If that is too
 * long, the last octet that can grow is incremented. Returns the parent if none can.
 */
export function nameBeyond(name: Name): Name {
  const length = name.charCodeAt(0)
  const label = name.slice(1, 1 + length)
  const rest = name.slice(1 + length)
  if (name.length + 1 <= nameBytesMax && length < 63)
    return `${String.fromCharCode(length + 1)}${label}\0${rest}` as Name
  const grows = label.replace(/\xff+$/, '')
  if (grows === '') return rest as Name
  // Letters compare as lower case, so the octets of `A` to `Z` are skipped: `[` follows `@`.
  const last = foldCase(grows as Name).charCodeAt(grows.length - 1)
  const next = last === 0x40 ? 0x5b : last + 1
  return `${String.fromCharCode(grows.length)}${grows.slice(0, -1)}${String.fromCharCode(next)}${rest}` as Name
}
