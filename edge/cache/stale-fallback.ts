// Serves a stale response in place of an error, or while the origin fails its health check, like Varnish's grace.
//
// A slow origin is not a failing one: its visitors wait, as with nginx, however long it takes.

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

/** How often a waiting request looks at the origin's health. */
const healthIntervalMs = 1000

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

  /** Returns the stale response if the origin fails its health check. */
  atOnce(key: string, request: IngressRequest): Stored | undefined {
    return this.#options.isUnhealthy?.() ? this.#find(key, request) : undefined
  }

  /** Returns the stale response once the origin fails its health check, and undefined as soon as `pending` settles. */
  async insteadOf(
    pending: Promise<unknown>,
    key: string,
    request: IngressRequest,
  ): Promise<Stored | undefined> {
    const settled = pending.then(
      () => true,
      () => true,
    )
    while (!(await within(this.#options, healthIntervalMs, settled)))
      if (this.#options.isUnhealthy?.()) return this.#find(key, request)
    return undefined
  }

  /** Returns the stale response if it may replace an error. It may have been purged while the origin was failing. */
  insteadOfError(key: string, request: IngressRequest): Stored | undefined {
    const { store, meter } = this.#options
    const stored = store.find(key, request.fields)
    if (stored === undefined || !this.replacesError(stored, request)) return undefined
    meter.count('cache.staleOnError')
    return stored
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
