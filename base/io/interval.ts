// Repeated background work: never two runs at once, and none after the end.

import { type Clock, realClock } from './clock.ts'

/** Each of these divides the one before, so their ticks coincide. */
const ticksMs = [1000, 500, 250]
/** Longer pauses are too rare to matter. */
const alignedMsMax = 10_000

let isAligned = false

/** Makes short pauses of whole ticks end together in this thread. Waking up costs more than most periodic work. */
export function alignPauses(): void {
  isAligned = true
}

/** Returns the length that a pause gets if it begins now. */
export function alignedMs(pauseMs: number): number {
  return isAligned ? untilTickMs(pauseMs, realClock.now()) : pauseMs
}

/** Returns the time to the tick that is nearest to the end of the pause. */
export function untilTickMs(pauseMs: number, now: number): number {
  const tickMs = ticksMs.find(ms => pauseMs % ms === 0)
  if (tickMs === undefined || pauseMs === 0 || pauseMs > alignedMsMax) return pauseMs
  return tickMs * Math.round((now + pauseMs) / tickMs) - now
}

/**
 * Runs `action` every `everyMs`, counted from the end of the last run. If `everyMs` is a function, it is called before
 * each pause. Returns a function that stops the interval.
 */
export function startInterval(
  everyMs: number | (() => number),
  action: () => Promise<void>,
  onError: (error: unknown) => void,
  clock: Pick<Clock, 'after'> = realClock,
): () => void {
  let isEnded = false
  let cancel = (): void => {}
  const schedule = (): void => {
    if (isEnded) return
    const pauseMs = typeof everyMs === 'function' ? everyMs() : everyMs
    cancel = clock.after(alignedMs(pauseMs), () => void action().catch(onError).finally(schedule))
  }
  schedule()
  return () => {
    isEnded = true
    cancel()
  }
}
