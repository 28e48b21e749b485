// Calls actions after one delay. Most are cancelled before, and a timer for each takes as long as encoding a DNS
// message; so there is one for all.

import type { Clock } from '../io/clock.ts'

/** Calls `action` after the delay; the returned function cancels. */
export type StartTimeout = (action: () => void) => () => void

export function createTimeoutQueue(clock: Clock, delayMs: number): StartTimeout {
  /** The entry that ends first comes first. */
  const waiting = new Set<{ readonly endsAt: number; readonly action: () => void }>()
  let hasTimer = false
  const wait = (leftMs: number): void => {
    hasTimer = true
    clock.after(leftMs, finish)
  }
  const finish = (): void => {
    hasTimer = false
    const now = clock.now()
    for (const entry of waiting) {
      if (entry.endsAt > now) {
        wait(entry.endsAt - now)
        return
      }
      waiting.delete(entry)
      entry.action()
    }
  }
  return action => {
    const entry = { endsAt: clock.now() + delayMs, action }
    waiting.add(entry)
    if (!hasTimer) wait(delayMs)
    return () => void waiting.delete(entry)
  }
}
