// Limits how often a frequent event is logged.

import { type Clock, realClock } from './clock.ts'

const firstMs = 1000
const intervalMs = 60_000

/**
 * Returns a function to call for each event. `report` is called a second after the first one, then once a minute while
 * more follow.
 */
export function throttleReport(report: () => void, clock: Pick<Clock, 'after'> = realClock): () => void {
  let isScheduled = false
  let isDue = false
  const run = (): void => {
    isScheduled = isDue
    if (!isDue) return
    isDue = false
    report()
    clock.after(intervalMs, run)
  }
  return () => {
    isDue = true
    if (isScheduled) return
    isScheduled = true
    clock.after(firstMs, run)
  }
}
