// The origins that have lately had no worker for a new connection, as all threads of an edge know them.

import { BroadcastChannel } from 'node:worker_threads'
import { boundedCache } from '../../../base/cache-bound.ts'

export interface FullOrigin {
  /** The URL. The site precedes it for a tunnel or an application, and again in another edge's report. */
  readonly id: string
  /** The site whose other edges should be told. */
  readonly site?: string | undefined
}

/** Afterwards, one request may wait again. A false report costs handshakes for this long. */
const rememberedMs = 300_000
const reportedAt = boundedCache<string, number>(10_000)
const threads = new BroadcastChannel('origin.full')
/** Each gets the reports of all threads. */
export const fullOriginListeners = new Set<(origin: FullOrigin) => void>()

threads.onmessage = ({ data }) => note(data)
threads.unref()

export function reportFull(origin: FullOrigin): void {
  threads.postMessage(origin)
  note(origin)
}

export const wasFull = (id: string, now: number): boolean =>
  now - (reportedAt.get(id) ?? Number.NEGATIVE_INFINITY) < rememberedMs

function note(origin: FullOrigin): void {
  reportedAt.set(origin.id, performance.now())
  for (const listener of fullOriginListeners) listener(origin)
}
