// Repeated background work: never two runs at once, and none after the end.

import { type Clock, realClock } from './clock.ts'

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
    cancel = clock.after(pauseMs, () => void action().catch(onError).finally(schedule))
  }
  schedule()
  return () => {
    isEnded = true
    cancel()
  }
}
