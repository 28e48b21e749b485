// Measures how long functions wait because their stores are far away. The statistics advise `placement` from that.

import type { Binding } from './binding-messages.ts'

type Report = (unit: 'distant-store-ms' | 'store-calls', amount: number) => void

/** A shorter round trip stays within a region. */
const distantMs = 30

/** Returns a wrapper for the bindings of stores. A call counts for at most one round trip: the rest is not distance. */
export function timeDistantCalls(now: () => number, rttMs: () => number, report: Report) {
  return (binding: Binding): Binding =>
    async request => {
      // Any edge answers a read with `cacheTtl` from its copy.
      if (!request.url.includes('cache_ttl=')) report('store-calls', 1)
      const beganAt = now()
      const response = await binding(request)
      if (rttMs() >= distantMs) report('distant-store-ms', Math.min(now() - beganAt, rttMs()))
      return response
    }
}
