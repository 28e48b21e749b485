// Repeats a check until it succeeds or its time is over.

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

/** Retries `action` while it fails with a transient error. Throws the last error on timeout. */
export async function retry<T>(
  rules: Omit<PollRules, 'signal'>,
  action: () => Promise<T>,
  mayPass: (error: unknown) => boolean,
): Promise<T> {
  let last: unknown
  const done = await poll(rules, async () => {
    try {
      return { result: await action() }
    } catch (error) {
      if (!mayPass(error)) throw error
      last = error
      return undefined
    }
  })
  if (done === undefined) throw last
  return done.result
}
