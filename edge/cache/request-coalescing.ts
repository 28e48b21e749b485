// Request coalescing: concurrent requests for the same resource share one request to the origin (RFC 9111 §4).
//
// The first request is forwarded. The others wait for its response, but only for a short time, because a response may
// be slow for one visitor and quick for another; then they are forwarded too. A response is shared if it is fresh,
// cacheable, and either complete or of known length: such a body stays in memory as a whole, so a slow reader does not
// hold up the others. Errors are never shared. After a response that could not be shared, requests for the same
// resource are forwarded at once for a while.
//
// The fetches are entries of the store, so it makes no difference in which thread a request waits.

import type { Notes } from '../../base/io/threads/number-notes.ts'
import type { Share } from '../../base/limits/fair-share.ts'
import type { Meter } from '../../base/meter.ts'
import { discard, noBody } from '../semantics/body.ts'
import { type Cancellation, Canceller, cancellationOf } from '../semantics/cancellation.ts'
import type { Field, IngressRequest, IngressResponse } from '../semantics/message.ts'
import { isNamed } from '../semantics/message.ts'
import { controlOf } from './cdn-cache-control.ts'
import { mayReplaceError, useOf } from './fresh-or-stale.ts'
import { variantOf } from './match-vary.ts'
import { PrivatePaths } from './private-paths.ts'
import { freshnessOf, type Heuristic } from './response-age.ts'
import type { Store } from './response-store.ts'
import { conditionsFor, updatedFields, withDate, withoutConditions } from './revalidation.ts'
import { forbidsStoring, isCookie, storable } from './storable.ts'
import { fileBytesMin } from './store/body-files.ts'
import { JoinedFlight, type OwnFlight } from './store/flights.ts'
import { storeArriving } from './store-arriving.ts'
import { type Head, matches, type Readable, type Stored, variantNames } from './stored-response.ts'
import type { StorageOptions } from './unsized-body.ts'

export interface CoalescerOptions extends StorageOptions {
  readonly store: Store
  /** What all threads have learned about the origin's responses. */
  readonly hints: Notes
  /** Limit on the complete resources that are fetched after range requests. */
  readonly completing: Share
  readonly meter: Meter
  readonly heuristic: Heuristic
  /** Whether responses that set a cookie may be stored. Every client then gets the same cookie. */
  readonly sharesCookies: boolean
  /** Maximum staleness of a response that replaces an error, if the origin does not state it. */
  readonly staleOnErrorMs: number
  readonly now: () => number
}

/** Forwards the request to the origin, with the given changes. Others may wait for a shared one. */
export type FetchFromOrigin = (
  changes: Partial<Omit<IngressRequest, 'signal'>>,
  isShared?: boolean,
  cancellation?: Cancellation,
) => Promise<IngressResponse>

export type Outcome = StoredOutcome | PassedOutcome

interface StoredOutcome {
  readonly kind: 'stored'
  readonly stored: Readable
  /** Set for a new body. Resolves to whether all of it has reached the store. */
  readonly kept?: Promise<boolean>
  /** Status that the origin returned. */
  readonly status: number
  /** Cookies for the client whose request was forwarded. */
  readonly cookies: readonly Field[]
  /** The response was fetched for another request. */
  readonly collapsed?: true
}

/** The response belongs to one client, which must read its body. */
interface PassedOutcome {
  readonly kind: 'passed'
  readonly response: IngressResponse
  /** Whether the next response may well be shareable: this one is an error, or there was no memory for it. */
  readonly isTemporary: boolean
}

/**
 * How long a request waits for the response to another one. Longer if the resource is known to be shareable, because it
 * was stored before.
 */
const waitMs = { known: 2000, unknown: 500 }
/** How long requests are not coalesced after a response could not be shared. */
const unsharedMs = 10_000

export class RequestCoalescer {
  readonly #options: CoalescerOptions
  readonly #privatePaths: PrivatePaths

  constructor(options: CoalescerOptions) {
    this.#options = options
    this.#privatePaths = new PrivatePaths(options.hints)
  }

  /** `seen` is the stored response that the caller could not use. Rejects with the reason of the request's signal. */
  async fetch(
    key: string,
    request: IngressRequest,
    fetchOrigin: FetchFromOrigin,
    seen?: Stored,
  ): Promise<Outcome> {
    const { store, now } = this.#options
    const flightKey = store.flightKey(key, request.fields)
    const until = now() + (store.has(key) ? waitMs.known : waitMs.unknown)
    let previous: number | undefined
    // After an error the first waiting request is forwarded, and the others wait for that one.
    while (!this.#isUnshared(flightKey)) {
      const flight = store.join(key, flightKey)
      if (!(flight instanceof JoinedFlight))
        return (
          this.#overtaken(flight, request, seen) ?? this.#forward(flight, request, fetchOrigin, flightKey)
        )
      try {
        if (flight.id === previous) break
        previous = flight.id
        const shared = await this.#waitFor(flight, key, flightKey, request, until - now())
        if (shared !== undefined) return shared
        if (now() >= until) break
      } finally {
        flight.leave()
      }
    }
    return this.#forward(store.beginAlone(key), request, fetchOrigin)
  }

  /** For a request that nobody can wait for. The result takes its response, and stores it if that is allowed. */
  beginAlone(key: string, request: IngressRequest): (response: IngressResponse) => Outcome {
    const requestedAt = this.#options.now()
    const flight = this.#options.store.beginAlone(key)
    return response => this.#land(flight, this.#evaluate(flight, request, undefined, response, requestedAt))
  }

  /** Replaces `seen` in the background, unless another request does or did. Resolves when the body has arrived. */
  async refresh(
    key: string,
    request: IngressRequest,
    fetchOrigin: FetchFromOrigin,
    seen?: Stored,
  ): Promise<void> {
    const { store } = this.#options
    const flightKey = store.flightKey(key, request.fields)
    const flight = store.join(key, flightKey)
    if (flight instanceof JoinedFlight) return flight.leave()
    if (this.#newerThan(seen, key, request) !== undefined) return flight.end()
    const sharedAs = this.#isUnshared(flightKey) ? undefined : flightKey
    const outcome = await this.#run(flight, request, fetchOrigin, new Canceller(), sharedAs)
    if (outcome.kind === 'stored') {
      // The next range request must not try again.
      if ((await outcome.kept) === false) this.#markUnshared(flightKey)
      return
    }
    discard(outcome.response.body)
    // The resource is no longer cacheable.
    if (outcome.response.status < 500 && !outcome.isTemporary) store.invalidate(key)
  }

  /**
   * Fetches a resource of `bytes` after a client received a part of it, if there is room for it and few others are
   * being fetched this way. Resolves when it has arrived.
   */
  async complete(
    key: string,
    request: IngressRequest,
    bytes: number,
    fetchOrigin: FetchFromOrigin,
  ): Promise<void> {
    const { store, meter, completing, now } = this.#options
    const seen = store.find(key, request.fields)
    if (seen !== undefined && useOf(seen.freshness, request.fields, now()) === 'fresh') return
    if (!this.#hasRoom(bytes) || this.isUnshared(key, request.fields) || !completing.acquire(1)) return
    meter.count('cache.completed')
    await this.refresh(key, request, fetchOrigin, seen).finally(() => completing.release(1))
  }

  /** Whether recent responses for such requests could not be shared. */
  isUnshared(key: string, request: readonly Field[]): boolean {
    return this.#isUnshared(this.#options.store.flightKey(key, request))
  }

  /** Whether the origin has forbidden to store all responses for similar paths. */
  isPrivate({ target }: IngressRequest): boolean {
    return this.#privatePaths.has(target)
  }

  #hasRoom(bytes: number): boolean {
    const { arriving, bodyBytesMax, store } = this.#options
    if (store.hasFiles && bytes >= fileBytesMin) return true
    if (bytes > bodyBytesMax || !arriving.acquire(bytes)) return false
    arriving.release(bytes)
    return true
  }

  #markUnshared(flightKey: number): void {
    this.#options.hints.set(String(flightKey), this.#options.now() + unsharedMs)
  }

  #isUnshared(flightKey: number): boolean {
    return this.#options.hints.get(String(flightKey)) > this.#options.now()
  }

  /** Whether the response may be used for other requests at this moment. */
  #isShared(head: Head, request: IngressRequest): boolean {
    return matches(head, request.fields) && useOf(head.freshness, [], this.#options.now()) !== 'validate'
  }

  #collapsed(stored: Stored, status: number): StoredOutcome {
    this.#options.meter.count('cache.collapsed')
    return { kind: 'stored', stored, status, cookies: [], collapsed: true }
  }

  #newerThan(seen: Stored | undefined, key: string, request: IngressRequest): Stored | undefined {
    const stored = this.#options.store.find(key, request.fields)
    return stored && stored.version > (seen?.version ?? 0) && this.#isShared(stored, request)
      ? stored
      : undefined
  }

  /** Another thread may have finished the same fetch between the caller's look-up and the start of this flight. */
  #overtaken(
    flight: OwnFlight,
    request: IngressRequest,
    seen: Stored | undefined,
  ): StoredOutcome | undefined {
    const stored = this.#newerThan(seen, flight.key, request)
    if (stored === undefined) return undefined
    const status = stored.bodyId === seen?.bodyId ? 304 : stored.status
    flight.end(status)
    return this.#collapsed(stored, status)
  }

  /** Returns the response to another client's request, or undefined if it is late or cannot be shared. */
  async #waitFor(
    flight: JoinedFlight,
    key: string,
    flightKey: number,
    request: IngressRequest,
    ms: number,
  ): Promise<StoredOutcome | undefined> {
    const { store, after } = this.#options
    const late = Promise.withResolvers<'late'>()
    const cancel = after(ms, () => late.resolve('late'))
    const ended = orCancelled(late.promise, cancellationOf(request))
    ended.catch(() => {})
    const share = (stored: Stored | undefined, status: number) =>
      stored?.key === key && this.#isShared(stored, request) ? this.#collapsed(stored, status) : undefined
    try {
      for (;;) {
        const changed = flight.nextChange()
        const result = flight.result()
        if (result === 'failed') return undefined
        if (typeof result === 'number') return share(store.find(key, request.fields), result)
        if (result !== 'pending' && !('announced' in result)) return share(result, result.status)
        if (result !== 'pending' && !this.#isShared(result.announced, request)) return undefined
        if ((await Promise.race([changed, ended])) === 'late') return void this.#markUnshared(flightKey)
      }
    } finally {
      cancel()
    }
  }

  /** When the client leaves, the request goes on as long as others wait for it or its response is being stored. */
  #forward(
    flight: OwnFlight,
    request: IngressRequest,
    fetchOrigin: FetchFromOrigin,
    sharedAs?: number,
  ): Promise<Outcome> {
    const [cancellation, canceller] = [cancellationOf(request), new Canceller()]
    const outcome = this.#run(flight, request, fetchOrigin, canceller, sharedAs)
    const cancelled = (reason: unknown): void => void flight.whenUnwanted(() => canceller.cancel(reason!))
    if (cancellation.reason === undefined) cancellation.watch({ cancelled })
    else {
      outcome.catch(() => {})
      cancelled(cancellation.reason)
    }
    return orCancelled(outcome, cancellation)
  }

  /** `sharedAs` is the flight key, if others may wait for this request. */
  async #run(
    flight: OwnFlight,
    request: IngressRequest,
    fetchOrigin: FetchFromOrigin,
    canceller: Canceller,
    sharedAs: number | undefined,
  ): Promise<Outcome> {
    const { store, now } = this.#options
    const old = store.find(flight.key, request.fields)
    const conditions = old && conditionsFor(old.fields)
    const requestedAt = now()
    const kept = withoutConditions(request.fields).filter(field => !isNamed(field[0], 'range'))
    // The body of a GET is not part of the key, so it is not forwarded.
    const send = (fields: Field[]) => fetchOrigin({ fields, body: noBody }, sharedAs !== undefined, canceller)
    try {
      let response = await send([...kept, ...(conditions ?? [])])
      const isGone = old?.body.keep() === false
      if (isGone && response.status === 304) response = await send(kept)
      const outcome = this.#evaluate(flight, request, isGone ? undefined : old, response, requestedAt)
      const isUnshared =
        outcome.kind === 'stored' ? !this.#isShared(outcome.stored, request) : !outcome.isTemporary
      if (isUnshared && sharedAs !== undefined) this.#markUnshared(sharedAs)
      return this.#land(flight, outcome)
    } catch (error) {
      flight.end()
      throw error
    }
  }

  /** Ends the flight as soon as the others can do without it. */
  #land(flight: OwnFlight, outcome: Outcome): Outcome {
    if (outcome.kind === 'passed') flight.end()
    else if (outcome.kept === undefined) flight.end(outcome.status)
    else
      void outcome.kept.then(isWhole => {
        flight.end()
        if (isWhole) this.#options.meter.count('cache.stored')
      })
    return outcome
  }

  /** Evaluates a response: stores it, shares it, or passes it to one client. */
  #evaluate(
    flight: OwnFlight,
    request: IngressRequest,
    old: Stored | undefined,
    response: IngressResponse,
    requestedAt: number,
  ): Outcome {
    const { heuristic, sharesCookies, meter, store, now } = this.#options
    const receivedAt = now()
    const staleOnErrorMs = request.proxied?.staleOnErrorMs ?? this.#options.staleOnErrorMs
    const { status } = response
    const fields = withDate(response.fields, receivedAt)
    const times = { requestedAt, receivedAt }
    if (status === 304 && old !== undefined) {
      discard(response.body)
      const cookies = sharesCookies ? [] : fields.filter(isCookie)
      const confirmed = fields.filter(field => !cookies.includes(field))
      const stored = { ...old, fields: updatedFields(old.fields, confirmed) }
      const freshness = freshnessOf(stored, times, heuristic)
      const renewed = { ...stored, freshness }
      if (storable({ request, response: stored, freshness, sharesCookies })) flight.renew(renewed)
      else store.invalidate(flight.key)
      return { kind: 'stored', stored: renewed, status, cookies }
    }
    if (old !== undefined && isError(status) && mayReplaceError(old.freshness, staleOnErrorMs, receivedAt)) {
      discard(response.body)
      meter.count('cache.staleOnError')
      return { kind: 'stored', stored: old, status, cookies: [] }
    }
    // This is an error page of the edge.
    if (response.body instanceof Uint8Array && response.source === undefined)
      return { kind: 'passed', response, isTemporary: true }
    if (forbidsStoring(controlOf(fields))) {
      if (status < 400) this.#privatePaths.noteForbidden(request.target)
      return { kind: 'passed', response, isTemporary: false }
    }
    const freshness = freshnessOf({ status, fields }, times, heuristic)
    if (!storable({ request, response, freshness, sharesCookies }))
      return { kind: 'passed', response, isTemporary: false }
    this.#privatePaths.noteStorable(request.target)
    const names = variantNames(fields, request.fields)
    const variant = variantOf(names, request.fields)
    const head = { status, fields, freshness, names, variant, publicTarget: request.proxied?.publicTarget }
    const arriving = storeArriving(this.#options, flight, response, head)
    if (typeof arriving === 'string')
      return { kind: 'passed', response, isTemporary: arriving === 'no memory' }
    return { kind: 'stored', ...arriving, status, cookies: [] }
  }
}

/** RFC 5861 §4 */
export function isError(status: number): boolean {
  return status === 500 || (status >= 502 && status <= 504)
}

/** The watcher ends with the cancellation, which belongs to one request. */
function orCancelled<T>(promise: Promise<T>, cancellation: Cancellation): Promise<T> {
  if (cancellation.reason !== undefined) return Promise.reject(cancellation.reason)
  return new Promise((resolve, reject) => {
    cancellation.watch({ cancelled: reject })
    promise.then(resolve, reject)
  })
}
