// Waits for a promise for a limited time. The work is not cancelled.
//
// `p-timeout` takes no `Clock`, and its timer keeps the process alive.

import type { Clock } from '../io/clock.ts'

/** Resolves with undefined after `limitMs`. */
export function within<T>(
  clock: Pick<Clock, 'after'>,
  limitMs: number,
  promise: Promise<T>,
): Promise<T | undefined> {
  const { promise: over, resolve } = Promise.withResolvers<undefined>()
  const cancel = clock.after(limitMs, () => resolve(undefined))
  return Promise.race([promise, over]).finally(cancel)
}
