// Runs delegation look-ups over real sockets.

import { isIP } from 'node:net'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { parseName } from '../../wire/name.ts'
import { createDelegationCache } from '../delegation-cache.ts'
import { type LookupResult, lookUpDelegation, rootOf } from '../iterative-lookup.ts'
import { allowedServers, createExchange } from './query-server.ts'

export interface DelegationLookupOptions {
  /** The root servers have these IP addresses. */
  readonly roots: readonly string[]
  /** Port of all servers; the default is 53. */
  readonly port?: number
  /** The timeout applies to each question. */
  readonly timeoutMs: number
  /** The parent of a domain counts as unreachable after this time. */
  readonly totalMs: number
}

export interface DelegationLookup {
  /** `domain` is text, and not the root. The promise rejects only for an invalid name (Fault `name/invalid`). */
  find(domain: string): Promise<LookupResult>
  queryCount(): number
  /** Ends running look-ups at once, without a result. */
  close(): void
}

/** The cache holds the cuts of top-level domains and of zones above claimed domains. Each takes 1 kB. */
const cutsMax = 5000

/** Throws Fault `config/invalid` if a root server's address is invalid. */
export function createDelegationLookup({
  roots,
  port = 53,
  timeoutMs,
  totalMs,
}: DelegationLookupOptions): DelegationLookup {
  const wrong = roots.find(root => isIP(root) === 0)
  if (wrong !== undefined) throw new Fault('config/invalid', `domains.roots: ${wrong} is not an IP address`)
  const cuts = createDelegationCache(rootOf(roots), cutsMax, realClock.now)
  const end = new AbortController()
  const { signal } = end
  const exchange = createExchange({ port, timeoutMs, isAllowed: allowedServers(roots), signal })
  let questionCount = 0
  return {
    async find(domain) {
      const steps = lookUpDelegation(parseName(domain), { cache: cuts, random: realRandom })
      const endsAt = realClock.now() + totalMs
      for (let step = steps.next(); ; ) {
        if (step.done === true) return step.value
        const leftMs = signal.aborted ? 0 : endsAt - realClock.now()
        if (leftMs > 0) questionCount++
        step = steps.next(leftMs > 0 ? await exchange(step.value, leftMs) : undefined)
      }
    },
    queryCount: () => questionCount,
    close: () => end.abort(),
  }
}
