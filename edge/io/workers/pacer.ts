// Paces the calls to the main thread that any client can cause by inventing names. None is refused.

import type { Clock } from '../../../base/io/clock.ts'

/** At some 20 µs a question, one thread takes 4 % of the main thread. */
const intervalMs = 0.5
const burstMs = 500
/** A client that leaves keeps its turn, so without this limit the wait would grow for as long as a flood lasts. */
const waitMsMax = 2000

/** The returned function gives a promise if its caller has to wait. */
export function createPacer(clock: Clock): () => Promise<void> | undefined {
  let dueAt = Number.NEGATIVE_INFINITY
  return () => {
    const now = clock.now()
    dueAt = Math.min(Math.max(dueAt, now - burstMs) + intervalMs, now + waitMsMax)
    return dueAt <= now ? undefined : new Promise(resolve => clock.after(dueAt - now, resolve))
  }
}
