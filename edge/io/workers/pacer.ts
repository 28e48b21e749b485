// Spaces the questions to the main thread that strangers can cause by inventing names. None is refused: the limits on
// connections and responses bound those that wait.

import type { Clock } from '../../../base/io/clock.ts'

/** At some 20 µs a question, one thread takes 4 % of the main thread. */
const intervalMs = 0.5
const burstMs = 500

/** The returned function gives a promise if its caller has to wait. */
export function createPacer(clock: Clock): () => Promise<void> | undefined {
  let dueAt = Number.NEGATIVE_INFINITY
  return () => {
    const now = clock.now()
    dueAt = Math.max(dueAt, now - burstMs) + intervalMs
    return dueAt <= now ? undefined : new Promise(resolve => clock.after(dueAt - now, resolve))
  }
}
