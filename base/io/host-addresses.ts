// The addresses of host names, cached for their TTL, and beyond it while the resolver fails (RFC 8767).
//
// `cacheable-lookup` has no stale answers, and no cache that threads share.

import type { RecordWithTtl } from 'node:dns'
import { lookup, Resolver } from 'node:dns/promises'
import { LRUCache } from 'lru-cache'
import { createSingleFlight } from '../concurrency/single-flight.ts'
import { within } from '../concurrency/within.ts'
import { type Clock, realClock } from './clock.ts'
import type { SharedCache } from './threads/byte-cache.ts'

/** Rejects if the look-up failed. */
export type ResolveHost = (host: string) => Promise<readonly string[]>

/** Returns at least one record, or rejects. `earlier` is the expired answer. */
type Query = (host: string, earlier: readonly string[]) => Promise<readonly RecordWithTtl[]>

interface Entry {
  readonly addresses: readonly string[]
  readonly expiresAt: number
  /** When the resolver last failed or was late. */
  readonly failedAt?: number
}

interface Entries {
  get(host: string): Entry | undefined
  set(host: string, entry: Entry): void
  delete(host: string): void
}

const ttlS = { min: 1, unknown: 5, max: 3600 }
const staleMsMax = 86_400_000
/** How long to wait for a fresh answer when a stale one, or one for the other address family, is available. */
const patienceMs = 500
/** For this long after a failure, the name is looked up in the background. */
const failingMs = 30_000
const retryMs = 1000
const addressesPerFamilyMax = 32

/** Threads with the same `shared` cache know each other's answers. */
export function createHostResolver({
  shared,
  query = queryDns(resolver),
  clock = realClock,
}: {
  readonly shared?: SharedCache
  readonly query?: Query
  readonly clock?: Clock
} = {}): ResolveHost {
  const entries: Entries = shared ? entriesIn(shared) : new LRUCache<string, Entry>({ max: 256 })
  const lookUps = createSingleFlight<readonly string[]>()
  const lookUp = (host: string, earlier: readonly string[]) =>
    lookUps.join(host, async () => {
      const records = await query(host, earlier)
      const seconds = Math.max(ttlS.min, Math.min(ttlS.max, ...records.map(({ ttl }) => ttl)))
      const addresses = records.map(({ address }) => address)
      entries.set(host, { addresses, expiresAt: clock.now() + 1000 * seconds })
      return addresses
    })
  const renew = async (host: string, expired: Entry): Promise<readonly string[]> => {
    const answer = lookUp(host, expired.addresses).catch(error => {
      if (!isDenial(error)) return undefined
      entries.delete(host)
      throw error
    })
    const addresses = await within(clock, patienceMs, answer)
    if (addresses === undefined && entries.get(host)?.expiresAt === expired.expiresAt)
      entries.set(host, { ...expired, failedAt: clock.now() })
    return addresses ?? expired.addresses
  }
  return async host => {
    const known = entries.get(host)
    const now = clock.now()
    if (known === undefined || now > known.expiresAt + staleMsMax) return lookUp(host, [])
    if (now < known.expiresAt) return known.addresses
    if (known.failedAt === undefined || now > known.failedAt + failingMs) return renew(host, known)
    if (now >= known.failedAt + retryMs) renew(host, known).catch(() => {})
    return known.addresses
  }
}

function entriesIn(cache: SharedCache): Entries {
  return {
    get(host) {
      const bytes = cache.get(host)
      return bytes && JSON.parse(Buffer.from(bytes).toString())
    },
    set: (host, entry) => cache.set(host, Buffer.from(JSON.stringify(entry))),
    delete: host => cache.delete(host),
  }
}

/** Whether the resolver has answered that no such record exists. */
const isDenial = ({ code }: { code?: string }): boolean => code === 'ENOTFOUND' || code === 'ENODATA'

const resolver = new Resolver({ timeout: 1000, tries: 3 })

/** If only one address family is answered, the other keeps its earlier addresses. */
export function queryDns(
  dns: Record<'resolve4' | 'resolve6', (host: string, options: { ttl: true }) => Promise<RecordWithTtl[]>>,
  clock: Clock = realClock,
): Query {
  return async (host, earlier) => {
    const errors: { code?: string }[] = []
    const ask = (method: keyof typeof dns): Promise<RecordWithTtl[] | undefined> =>
      dns[method](host, { ttl: true }).then(
        records => records.slice(0, addressesPerFamilyMax),
        error => {
          errors.push(error)
          return isDenial(error) ? [] : undefined
        },
      )
    const [asked4, asked6] = [ask('resolve4'), ask('resolve6')]
    const ipv4 = await asked4
    // Some name servers never answer a query for AAAA (RFC 4074 §4.1).
    const ipv6 = await (ipv4?.length ? within(clock, patienceMs, asked6) : asked6)
    if (!ipv4?.length && !ipv6?.length)
      throw errors.find(error => !isDenial(error)) ?? errors[0] ?? new Error('its name has no address')
    const kept = (isIpv6: boolean) => earlier.filter(one => one.includes(':') === isIpv6).map(withUnknownTtl)
    // An edge without IPv6 needs the missing answer soon.
    if (ipv4 === undefined) return [...kept(false), ...ipv6!.map(({ address }) => withUnknownTtl(address))]
    return [...ipv4, ...(ipv6 ?? kept(true))]
  }
}

/** Uses getaddrinfo, which honours /etc/hosts and search domains, but returns no TTL. */
export const querySystem: Query = async host =>
  (await lookup(host, { all: true })).map(({ address }) => withUnknownTtl(address))

const withUnknownTtl = (address: string): RecordWithTtl => ({ address, ttl: ttlS.unknown })
