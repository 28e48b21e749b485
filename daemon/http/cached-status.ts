// The status as JSON, for requests of anybody.
//
// Its cost grows with the network: some ms for thousands of members. While requests use more than a twentieth of the
// thread, it is reused for twenty times as long as it took. Otherwise it is always new.

import type { EdgeStatus } from '../../base/api/edge.ts'
import { encodeJson } from '../../edge/json-response.ts'

const reuseFactor = 20
/** A busy machine can make a short measurement long. */
const reuseMsMax = 1000
/** Allowance for a few slow measurements, so that a client that has just changed something sees the result. */
const burstMs = 10 * reuseMsMax

/** Expects `now` to be a monotonic clock in ms. */
export function cacheStatus(status: () => EdgeStatus, now: () => number): () => Uint8Array {
  return reuseResult(() => encodeJson(status()), now)
}

/** Works like `cacheStatus`, without encoding the result. */
export function reuseResult<T>(make: () => T, now: () => number): () => T {
  let result: T | undefined
  let untilAt = 0
  return () => {
    const startedAt = now()
    if (result !== undefined && startedAt < untilAt - burstMs) return result
    result = make()
    const endedAt = now()
    untilAt = Math.max(untilAt, endedAt) + Math.min(reuseMsMax, reuseFactor * (endedAt - startedAt))
    return result
  }
}
