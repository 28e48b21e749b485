// The origins that have lately had no worker for a new connection, as all threads of an edge know them.

import { BroadcastChannel } from 'node:worker_threads'
import { boundedCache } from '../../../base/cache-bound.ts'

export interface FullOrigin {
  /** The URL. The site precedes it for a tunnel or an application, and again in another edge's report. */
  readonly id: string
  /** The site whose other edges should be told. */
  readonly site?: string | undefined
}

/**
 * An overloaded origin looks full too, and a false report costs handshakes. So only repeated reports last long.
 * After each period, one request may wait again.
 */
const period = { firstMs: 10_000, growth: 4, msMax: 300_000 }
const reports = boundedCache<string, { readonly until: number; readonly forMs: number }>(10_000)
const threads = new BroadcastChannel('origin.full')
/** Each gets the reports of all threads. */
export const fullOriginListeners = new Set<(origin: FullOrigin) => void>()

threads.onmessage = ({ data }) => note(data, performance.now())
threads.unref()

export function reportFull(origin: FullOrigin, now = performance.now()): void {
  threads.postMessage(origin)
  note(origin, now)
}

export const wasFull = (id: string, now: number): boolean => now < (reports.get(id)?.until ?? 0)

function note(origin: FullOrigin, now: number): void {
  if (!wasFull(origin.id, now)) {
    const last = reports.get(origin.id)
    const isRepeated = last !== undefined && now < last.until + period.msMax
    const forMs = isRepeated ? Math.min(period.growth * last.forMs, period.msMax) : period.firstMs
    reports.set(origin.id, { until: now + forMs, forMs })
  }
  for (const listener of fullOriginListeners) listener(origin)
}
