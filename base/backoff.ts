// Exponential backoff, for code that schedules its attempts on an injected clock. `p-retry` (io/poll.ts) uses only the
// real one.

/** Returns `firstMs`, doubled for each earlier failure, and at most `maxMs`. */
export function backoffDelayMs(firstMs: number, earlierFailures: number, maxMs: number): number {
  // The power would overflow, and 0 times infinity is NaN.
  return Math.min(firstMs * 2 ** Math.min(earlierFailures, 64), maxMs)
}
