// State machine that fetches one block: which provider to ask, when to ask another one, when to give up. No clock, no
// network.
//
// One provider is queried first. When it fails, lacks the block or sends wrong data, the next one is queried at once.
// When it takes longer than nearly always, the next one is queried as well (Dean and Barroso, "The Tail at Scale",
// 2013), with at most `requestsMax` open requests; the first answer wins. A provider that exceeds its timeout is
// dropped only if others are waiting for its slot, because a slow provider is better than none. After all providers
// were tried, the list is requested again, because new ones may have appeared: after an increasing pause, or while open
// requests take long. After `roundsMax` lists the block is missing.

import type { Provider } from './provider-lookup.ts'

export type ProviderFailoverOptions = {
  readonly requestsMax: number
  /** Returns the delay after which an answer of this provider is late. */
  readonly hedgeMs: (id: string) => number
  /** Request timeout while other providers are available. */
  readonly timeoutMs: number
  readonly roundsMax: number
  /** Delay before the second provider lookup. Grows linearly with each further one. */
  readonly pauseMs: number
}

export type FailoverEffect =
  | { do: 'ask'; provider: Provider }
  /** Cancel this request. Its failure need not be reported. */
  | { do: 'drop'; id: string }
  /** Look up the providers without a cache and call `found`. */
  | { do: 'find' }
  | { do: 'give-up' }

/** `missing`: it lacks the block. `mismatched`: it sent other bytes. `failed`: everything else. */
export type FetchFailure = 'missing' | 'mismatched' | 'failed'

export interface ProviderFailover {
  found(providers: readonly Provider[], now: number): FailoverEffect[]
  failed(id: string, failure: FetchFailure, now: number): FailoverEffect[]
  wake(now: number): FailoverEffect[]
  wakeAt(): number
}

/** Timeout multiplier if there is no other provider: a 256 KiB block may arrive at 1 kB/s. */
const soleProviderFactor = 30
const never = Number.POSITIVE_INFINITY

export function createProviderFailover(options: ProviderFailoverOptions): ProviderFailover {
  const { requestsMax, timeoutMs, roundsMax, pauseMs } = options
  const banned = new Set<string>()
  let candidates: Provider[] = []
  /** Start time of each open request, oldest first. */
  const openRequests = new Map<string, number>()
  let rounds = 0
  let finding = true
  let hedgeAt = never
  let findAt = never

  const requestNext = (now: number): FailoverEffect[] => {
    hedgeAt = never
    const provider = openRequests.size < requestsMax ? candidates.shift() : undefined
    if (provider !== undefined) {
      openRequests.set(provider.id, now)
      hedgeAt = now + options.hedgeMs(provider.id)
    }
    if (openRequests.size === 0 && rounds >= roundsMax && !finding) return [{ do: 'give-up' }]
    const isListLeft = rounds < roundsMax && !finding && candidates.length === 0
    findAt = isListLeft ? now + (openRequests.size > 0 ? timeoutMs : pauseMs * rounds) : never
    return provider === undefined ? [] : [{ do: 'ask', provider }]
  }
  const canHedge = (): boolean => candidates.length > 0 && openRequests.size < requestsMax
  /** Returns when the earliest request exceeds its timeout. */
  const dropAt = (): number => {
    const { value: requestedAt, done } = openRequests.values().next()
    if (done) return never
    return (
      requestedAt +
      (candidates.length > 0 && openRequests.size >= requestsMax ? 1 : soleProviderFactor) * timeoutMs
    )
  }

  return {
    found(providers, now) {
      finding = false
      rounds++
      const ids = new Set<string>(openRequests.keys())
      candidates = providers.filter(({ id }) => !ids.has(id) && !banned.has(id) && ids.add(id))
      return requestNext(now)
    },
    failed(id, failure, now) {
      if (!openRequests.delete(id)) return []
      if (failure === 'mismatched') banned.add(id)
      return requestNext(now)
    },
    wake(now) {
      if (now >= findAt) {
        findAt = never
        finding = true
        return [{ do: 'find' }]
      }
      if (now >= dropAt()) {
        const id = openRequests.keys().next().value!
        openRequests.delete(id)
        return [{ do: 'drop', id }, ...requestNext(now)]
      }
      return canHedge() && now >= hedgeAt ? requestNext(now) : []
    },
    wakeAt: () => Math.min(canHedge() ? hedgeAt : never, findAt, dropAt()),
  }
}
