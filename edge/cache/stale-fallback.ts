// Serves a stale response while the origin hangs or is unhealthy, like Varnish's grace.
//
// A visitor waits briefly for the origin. After such a wait for the same URL has timed out, or while the origin fails
// its health check, nobody waits: the stale response is served at once, and refreshed in the background.

import { within } from '../../base/concurrency/within.ts'
import type { Clock } from '../../base/io/clock.ts'
import type { Notes } from '../../base/io/threads/notes.ts'
import type { Meter } from '../../base/meter.ts'
import type { IngressRequest } from '../semantics/message.ts'
import { mayReplaceDelay, mayReplaceError } from './fresh-or-stale.ts'
import type { Store } from './response-store.ts'
import type { Head, Stored } from './stored-response.ts'

export interface FallbackOptions {
  readonly now: () => number
  readonly after: Clock['after']
  readonly store: Store
  /** What all threads have learned about the origin's responses. */
  readonly hints: Notes
  readonly meter: Meter
  /** Maximum staleness of a response that replaces an error, if it has a lifetime and nobody states another. */
  readonly staleOnErrorMs: number
  /** Whether every server of the origin fails its health check. */
  readonly isUnhealthy?: () => boolean
}

/** For the origin's own work. A visitor near it has a response within 2 s. */
const patienceMs = 1500
/** An overloaded origin is also slow to accept connections. This covers three round trips around the world. */
const travelMsMax = 1500
const travelNote = 'travel'
/** A URL counts as hanging for this long, unless the origin answers its revalidation earlier. */
const hangingMs = 60_000

/** Handshakes take at least one round trip, and a request takes one more. Below 10 ms, no note is needed. */
export function noteConnection(hints: Notes, connectMs: number): void {
  hints.set(travelNote, connectMs < 10 ? 0 : Math.min(2 * connectMs, travelMsMax))
}

export class StaleFallback {
  readonly #options: FallbackOptions

  constructor(options: FallbackOptions) {
    this.#options = options
  }

  replacesError({ freshness }: Head, { proxied }: IngressRequest): boolean {
    const { staleOnErrorMs, now } = this.#options
    const defaultMs = freshness.lifetimeMs > 0 ? staleOnErrorMs : 0
    return mayReplaceError(freshness, proxied?.staleOnErrorMs ?? defaultMs, now())
  }

  replacesDelay(head: Head, request: IngressRequest): boolean {
    return mayReplaceDelay(head.freshness, request.fields) && this.replacesError(head, request)
  }

  /** Returns the stale response at once, if the URL is known to hang, or the origin to fail. */
  atOnce(key: string, request: IngressRequest): Stored | undefined {
    const { hints, now, isUnhealthy } = this.#options
    return hints.get(this.#noteName(key)) > now() || isUnhealthy?.() ? this.#find(key, request) : undefined
  }

  /** Returns the stale response if `pending` takes too long, and undefined as soon as that settles. */
  async insteadOf(
    pending: Promise<unknown>,
    key: string,
    request: IngressRequest,
  ): Promise<Stored | undefined> {
    const { hints, now } = this.#options
    const settled = pending.then(
      () => true,
      () => true,
    )
    if (await within(this.#options, patienceMs + hints.get(travelNote), settled)) return undefined
    const stored = this.#find(key, request)
    if (stored !== undefined) hints.set(this.#noteName(key), now() + hangingMs)
    return stored
  }

  /** Returns the stale response if it may replace an error. It may have been purged while the origin was failing. */
  insteadOfError(key: string, request: IngressRequest): Stored | undefined {
    const { store, meter } = this.#options
    const stored = store.find(key, request.fields)
    if (stored === undefined || !this.replacesError(stored, request)) return undefined
    meter.count('cache.staleOnError')
    return stored
  }

  originAnswered(key: string): void {
    this.#options.hints.set(this.#noteName(key), 0)
  }

  #noteName(key: string): string {
    return `hanging ${this.#options.store.hashOf(key)}`
  }

  /** Looks the response up again, because the one that the caller has seen may have been purged since. */
  #find(key: string, request: IngressRequest): Stored | undefined {
    const { store, meter } = this.#options
    const stored = store.find(key, request.fields)
    if (stored === undefined || !this.replacesDelay(stored, request)) return undefined
    meter.count('cache.staleOnError')
    return stored
  }
}
