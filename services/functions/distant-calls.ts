// Measures how long functions wait because their stores are far away. The statistics advise `placement` from that.

import type { Binding } from './binding-messages.ts'

/** A shorter round trip stays within a region. */
const distantMs = 30

/** Returns a wrapper for the bindings of stores. A call counts for at most one round trip: the rest is not distance. */
export function timeDistantCalls(now: () => number, rttMs: () => number, report: (ms: number) => void) {
  return (binding: Binding): Binding =>
    async request => {
      const beganAt = now()
      const response = await binding(request)
      if (rttMs() >= distantMs) report(Math.min(now() - beganAt, rttMs()))
      return response
    }
}
