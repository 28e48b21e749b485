// Serves expired answers while name servers do not answer (RFC 8767).
//
// A client waits for a new answer for a moment only. Then it gets the expired one, and the look-up continues for later
// clients.

import type { Clock } from '../../base/io/clock.ts'
import type { Reason } from './extended-dns-error.ts'
import type { StoredAnswer } from './validated-answer-cache.ts'

/** This is the client response timer of RFC 8767 §5. */
const staleAfterMs = 1800
/** An expired answer gets this TTL (RFC 8767 §4). */
export const staleTtlS = 30

export interface ServeStale {
  /** Returns whether `kept` may be served if no server answers. */
  isUsable(kept: StoredAnswer, now: number): boolean
  /** The result of `lookup`, or `kept` if there is no valid answer in time. */
  newOr(kept: StoredAnswer, lookup: Promise<StoredAnswer | Reason>): Promise<StoredAnswer>
}

/** `staleMaxS`: how long expired answers are used; 0 for never. */
export function createServeStale(clock: Clock, staleMaxS: number): ServeStale {
  return {
    isUsable: (kept, now) => kept.security !== 'bogus' && kept.endsAt + 1000 * staleMaxS > now,
    async newOr(kept, lookup) {
      const waited = Promise.withResolvers<undefined>()
      const cancel = clock.after(staleAfterMs, () => waited.resolve(undefined))
      const result = await Promise.race([lookup, waited.promise]).finally(cancel)
      // A bogus answer may be forged, and then the old one is better.
      const isNew = result !== undefined && !('code' in result) && result.security !== 'bogus'
      return isNew ? result : kept
    },
  }
}
