// State machine that fetches one block: which provider to ask, when to ask another one, when to give up. No clock, no
// network.
//
// One provider is queried first. When it fails, lacks the block or sends wrong data, the next one is queried at once.
// When it takes longer than nearly always, the next one is queried as well (Dean and Barroso, "The Tail at Scale",
// 2013), with at most `requestsMax` open requests; the first answer wins. Further providers take turns in the last
// slot, so slow ones cannot keep a healthy one waiting. The earlier requests keep their progress, because the slow link
// may be our own. After all providers were tried, the list is requested again, because new ones may have appeared:
// after an increasing pause, or after each turn while requests are open. After `roundsMax` rounds the block is missing.

import type { Provider } from './provider-lookup.ts'

export type ProviderFailoverOptions = {
  readonly requestsMax: number
  /** Returns the delay after which an answer of this provider is late. */
  readonly hedgeMs: (id: string) => number
  /** Basis of the length of a turn, and of the time limit of a request. */
  readonly timeoutMs: number
  readonly roundsMax: number
  /** Delay before the second provider lookup. Grows linearly with each further one. */
  readonly pauseMs: number
}

export type FailoverEffect =
  | { do: 'ask'; provider: Provider }
  /** Cancel this request. Its failure need not be reported. */
  | { do: 'drop'; id: string; isTimeout: boolean }
  /** Look up the providers, without a cache if `fresh`, and call `found`. */
  | { do: 'find'; fresh: boolean }
  | { do: 'give-up' }

/** `missing`: it lacks the block. `mismatched`: it sent other bytes. `failed`: everything else. */
export type FetchFailure = 'missing' | 'mismatched' | 'failed'

export interface ProviderFailover {
  found(providers: readonly Provider[], now: number): FailoverEffect[]
  failed(id: string, failure: FetchFailure, now: number): FailoverEffect[]
  wake(now: number): FailoverEffect[]
  wakeAt(): number
}

/** Time limit of a request, as a multiple of `timeoutMs`: a 256 KiB block may arrive at 1 kB/s. */
const limitFactor = 30
/** 2 s by default: enough for a block from another continent on a new connection. */
const turnShare = 0.2
const never = Number.POSITIVE_INFINITY

export function createProviderFailover(options: ProviderFailoverOptions): ProviderFailover {
  const { requestsMax, timeoutMs, roundsMax, pauseMs } = options
  const turnMs = turnShare * timeoutMs
  /** Turns that each provider has used up. Its next one is longer. */
  const turns = new Map<string, number>()
  const banned = new Set<string>()
  let candidates: Provider[] = []
  /** Start time of each open request, oldest first. */
  const openRequests = new Map<string, number>()
  let rounds = 0
  let roundAt = Number.NEGATIVE_INFINITY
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
    findAt = isListLeft ? now + (openRequests.size > 0 ? turnMs : pauseMs * rounds) : never
    return provider === undefined ? [] : [{ do: 'ask', provider }]
  }
  const canHedge = (): boolean => candidates.length > 0 && openRequests.size < requestsMax
  const oldestAt = (): number => openRequests.values().next().value ?? never
  const dropAt = (): number => oldestAt() + limitFactor * timeoutMs
  const turnEndsAt = (): number => {
    if (candidates.length === 0 || openRequests.size < requestsMax) return never
    const [id, requestedAt] = [...openRequests].at(-1)!
    return requestedAt + turnMs * 2 ** (turns.get(id) ?? 0)
  }

  return {
    found(providers, now) {
      finding = false
      // A round lasts as long as its first request, so a slow provider does not end the search for others.
      if (oldestAt() > roundAt) {
        rounds++
        roundAt = now
      }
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
        return [{ do: 'find', fresh: openRequests.size === 0 }]
      }
      const isTimeout = now >= dropAt()
      if (isTimeout || now >= turnEndsAt()) {
        const id = [...openRequests.keys()].at(isTimeout ? 0 : -1)!
        openRequests.delete(id)
        turns.set(id, (turns.get(id) ?? 0) + 1)
        return [{ do: 'drop', id, isTimeout }, ...requestNext(now)]
      }
      return canHedge() && now >= hedgeAt ? requestNext(now) : []
    },
    wakeAt: () => Math.min(canHedge() ? hedgeAt : never, findAt, dropAt(), turnEndsAt()),
  }
}
