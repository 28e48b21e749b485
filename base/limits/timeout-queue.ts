// Calls actions after one delay. Most are cancelled before, and a timer for each takes as long as encoding a DNS
// message; so there is one for all.

import type { Clock } from '../io/clock.ts'

/** Calls `action` after the delay; the returned function cancels. */
export type StartTimeout = (action: () => void) => () => void

export function createTimeoutQueue(clock: Clock, delayMs: number): StartTimeout {
  /** Earliest deadline first. */
  const waiting = new Set<{ readonly endsAt: number; readonly action: () => void }>()
  let hasTimer = false
  const finish = (): void => {
    const now = clock.now()
    for (const entry of waiting) {
      if (entry.endsAt > now) return void clock.after(entry.endsAt - now, finish)
      waiting.delete(entry)
      entry.action()
    }
    // An action may start another timeout, which must not add a timer.
    hasTimer = false
  }
  return action => {
    const entry = { endsAt: clock.now() + delayMs, action }
    waiting.add(entry)
    if (!hasTimer) clock.after(delayMs, finish)
    hasTimer = true
    return () => void waiting.delete(entry)
  }
}
