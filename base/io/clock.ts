// The real clock. Pure code receives `now` as an argument; code that waits receives a Clock.
//
// It advances steadily from the time at which the process started, whatever happens to the system clock, and stops
// while the machine sleeps. Dates that others set (the expiry of a name, a record, a signature) are compared with the
// system clock, `Date.now` or `dateOf`, and so become right again when it is corrected. Rejected: a steady clock that
// follows corrections forward but never back, because one minute of a wrong system clock would then last as long as the
// process.

import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

export interface Clock {
  /** Returns milliseconds since the Unix epoch. The value never steps back within the process. */
  now(): number
  /** Calls `action` once after `delayMs`; the returned function cancels. Does not keep the process alive. */
  after(delayMs: number, action: () => void): () => void
}

/** Threads inherit the value, because they compare times in shared memory. */
const startedAt = Number(getEnvironmentData('inxt.startedAt') ?? Date.now() - performance.now())
setEnvironmentData('inxt.startedAt', startedAt)

export const realClock: Clock = {
  now: () => startedAt + performance.now(),
  after(delayMs, action) {
    // setTimeout fires at once for delays above 2^31 - 1 ms. It also drops fractions, so that a timer would fire just
    // before its time and would have to be set again.
    const timer = setTimeout(action, Math.min(Math.max(0, Math.ceil(delayMs)), 0x7fffffff))
    timer.unref()
    return () => clearTimeout(timer)
  },
}

/** Clock whose timers keep the process alive, for startup and shutdown deadlines when nothing else may. */
export const keepAliveClock: Pick<Clock, 'after'> = {
  after(delayMs, action) {
    const timer = setTimeout(action, delayMs)
    return () => clearTimeout(timer)
  },
}

/**
 * Caches `now` for each event loop turn. Reading the clock can take a tenth of the time of a DNS answer, and one turn
 * answers many queries.
 */
export function oncePerTurn<Time>(now: () => Time): () => Time {
  let time: Time | undefined
  const forget = (): void => {
    time = undefined
  }
  return () => {
    if (time !== undefined) return time
    queueMicrotask(forget)
    return (time = now())
  }
}

/** Converts a time of `realClock` to a date of the system clock as it is set now; both in ms since the epoch. */
export function dateOf(at: number): number {
  return Math.round(at - realClock.now() + Date.now())
}

/** Resolves after `delayMs`, or at once when `signal` aborts; keeps the process alive until then. */
export function delay(delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise(resolve => {
    if (signal?.aborted) return resolve()
    const done = (): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', done)
      resolve()
    }
    const timer = setTimeout(done, delayMs)
    signal?.addEventListener('abort', done)
  })
}
