// Spaces the requests to one endpoint, so that they stay below its rate limit.
//
// The limit is unknown, so it is learned as TCP learns the bandwidth of a path: each rejected request doubles the space
// between requests, each accepted one reduces it a little. After a rejection the endpoint is not used for as long as it
// asks, or for a growing time.

import { backoffDelayMs } from '../../base/backoff.ts'

const spacingMsMin = 20
/** Two requests a second are enough to follow Ethereum. */
const spacingMsMax = 500
/** The spacing halves in about 140 requests. */
const decay = 0.995
const pauseMsMin = 1000
/** Retry interval for an endpoint whose daily quota is used up. */
const pauseMsMax = 10 * 60_000

export interface RequestRate {
  /** Reserves the next turn in the queue, and returns the ms until then. */
  reserve(now: number): number
  /** Returns the time until requests are accepted again, or 0 outside a pause. */
  pauseMs(now: number): number
  accepted(): void
  /** `waitMs` is what the endpoint asked for, if it did. */
  rejected(now: number, waitMs: number | undefined): void
}

export function createRequestRate(): RequestRate {
  let spacingMs = 0
  let nextAt = Number.NEGATIVE_INFINITY
  let pauseEndsAt = Number.NEGATIVE_INFINITY
  let rejections = 0
  const pauseMs = (now: number): number => Math.max(0, pauseEndsAt - now)
  return {
    pauseMs,
    reserve(now) {
      const at = Math.max(now + pauseMs(now), nextAt)
      nextAt = at + spacingMs
      return at - now
    },
    accepted() {
      rejections = 0
      spacingMs = spacingMs < spacingMsMin / 2 ? 0 : spacingMs * decay
    },
    rejected(now, waitMs) {
      // Requests that were under way together are rejected together, and count as one rejection.
      if (pauseMs(now) > 0) return
      const ownMs = backoffDelayMs(pauseMsMin, rejections++, pauseMsMax)
      pauseEndsAt = now + Math.min(Math.max(waitMs ?? ownMs, pauseMsMin), pauseMsMax)
      spacingMs = Math.min(Math.max(2 * spacingMs, spacingMsMin), spacingMsMax)
      nextAt = pauseEndsAt
    },
  }
}
