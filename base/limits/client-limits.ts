// Limits the work that unauthenticated clients can cause through the edge's own interface, beyond the limits of the
// HTTP server.
//
// Look-ups in the P-Grid use the same open queries as those for visitors. So all unauthenticated clients together get
// an eighth of them, shared fairly among client networks. Repeated requests for the same key share one look-up: a
// publisher asks twenty times a second until its site is replicated.

import { LRUCache } from 'lru-cache'
import { Fault } from '../fault.ts'
import { networkOf } from '../ip-address.ts'
import { FairShare } from './fair-share.ts'
import { RateLimiter } from './rate-limiter.ts'

/** An eighth of the look-ups that an edge can have open (overlay/io/pgrid-records.ts). */
const openLookupsMax = 64
/** Look-ups of one client network. `inxt publish` needs ten for each site. */
const lookupsPerS = 50
/** Signatures of one client network. Each costs about 2 ms, and a publication needs one. */
const signaturesPerS = 10
const burstS = 5
/** Client networks with a limit of their own. */
const clientsMax = 8192
/** Results that are shared. */
const lookupsMax = 1000
const freshMs = 100

export interface ClientLimits {
  /** Runs `work`, or returns a recent result for `key`. Fault net/limited above the share of the client. */
  lookUp<T>(client: string, key: string, work: () => Promise<T>): Promise<T>
  /** Call before a signature is checked. Fault net/limited above the rate of the client. */
  countSignature(client: string): void
}

interface Lookup {
  readonly result: Promise<unknown>
  /** Infinity while the look-up is running. */
  endsAt: number
}

/** `now` is a monotonic clock in ms. */
export function createClientLimits(now: () => number): ClientLimits {
  const limiter = (perS: number): RateLimiter => new RateLimiter({ perS, burst: burstS * perS, clientsMax })
  const lookups = limiter(lookupsPerS)
  const signatures = limiter(signaturesPerS)
  const open = new FairShare(openLookupsMax)
  const recent = new LRUCache<string, Lookup>({ max: lookupsMax })
  const run = async <T>(network: string, work: () => Promise<T>): Promise<T> => {
    if (!lookups.take(network, now()) || !open.acquire(network)) throw limited('look-ups')
    try {
      return await work()
    } finally {
      open.release(network)
    }
  }
  return {
    async lookUp<T>(client: string, key: string, work: () => Promise<T>) {
      const before = recent.get(key)
      if (before !== undefined && now() < before.endsAt) return before.result as Promise<T>
      const result = run(networkOf(client, 32), work)
      const lookup: Lookup = { result, endsAt: Number.POSITIVE_INFINITY }
      recent.set(key, lookup)
      try {
        return await result
      } catch (error) {
        // One client's exhausted quota must not fail the next client's look-up.
        if (recent.peek(key) === lookup) recent.delete(key)
        throw error
      } finally {
        lookup.endsAt = now() + freshMs
      }
    },
    countSignature(client) {
      if (!signatures.take(networkOf(client, 32), now())) throw limited('signature checks')
    },
  }
}

function limited(what: string): Fault {
  return new Fault('net/limited', `this client caused too many ${what}`)
}
