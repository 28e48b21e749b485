// Repeats a check until it succeeds or its time is over, and an action while it fails with a transient error.

import pRetry from 'p-retry'
import { delay, realClock } from './clock.ts'

export interface PollRules {
  /** Time after which no further attempt follows. A running attempt is never interrupted. */
  readonly withinMs: number
  readonly pauseMs: number
  /** Enables backoff: each pause grows by half, up to this maximum. */
  readonly pauseMsMax?: number
  /** Stops further attempts when aborted. */
  readonly signal?: AbortSignal | undefined
  /** Defaults to the real clock. */
  readonly time?: { now(): number; pause(delayMs: number, signal?: AbortSignal): Promise<void> }
}

const realTime = { now: () => realClock.now(), pause: delay }

/** Returns the first result other than undefined or false, or undefined on timeout. Errors propagate. */
export async function poll<T>(
  { withinMs, pauseMs, pauseMsMax = pauseMs, signal, time = realTime }: PollRules,
  attempt: () => T | undefined | false | Promise<T | undefined | false>,
): Promise<T | undefined> {
  const endsAt = time.now() + withinMs
  for (let nextMs = pauseMs; !signal?.aborted; nextMs = Math.min(1.5 * nextMs, pauseMsMax)) {
    const result = await attempt()
    if (result !== undefined && result !== false) return result
    if (time.now() >= endsAt) break
    await time.pause(nextMs, signal)
  }
  return undefined
}

type RetryRules = Pick<PollRules, 'pauseMs' | 'pauseMsMax'> &
  (Pick<PollRules, 'withinMs'> | { readonly attemptsMax: number })

/** Throws the last error when the time or the attempts are used up. */
export function retry<T>(
  rules: RetryRules,
  action: () => Promise<T>,
  mayPass: (error: unknown) => boolean,
): Promise<T> {
  return pRetry(() => action(), {
    ...('withinMs' in rules
      ? { maxRetryTime: rules.withinMs, retries: Infinity }
      : { retries: rules.attemptsMax - 1 }),
    minTimeout: rules.pauseMs,
    maxTimeout: rules.pauseMsMax ?? rules.pauseMs,
    factor: 1.5,
    shouldRetry: ({ error }) => mayPass(error),
  })
}
