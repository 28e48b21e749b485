// Request coalescing: concurrent requests for the same resource share one request to the origin (RFC 9111 §4).
//
// The first request is forwarded. The others wait for its response, but only for a short time, because a response may
// be slow for one visitor and quick for another; then they are forwarded too. A response is shared if it is fresh,
// cacheable, and either complete or of known length: such a body stays in memory as a whole, so a slow reader does not
// hold up the others. Errors are never shared. After a response that could not be shared, requests for the same
// resource are forwarded at once for a while.

import type { Clock } from '../../base/io/clock.ts'
import { createSieve } from '../../base/sieve-cache.ts'
import { discard, noBody } from '../semantics/body.ts'
import { type Cancellation, Canceller, cancellationOf } from '../semantics/cancellation.ts'
import { detachedString } from '../semantics/detached-string.ts'
import type { Field, IngressRequest, IngressResponse } from '../semantics/message.ts'
import { isNamed } from '../semantics/message.ts'
import { fileBytesMin } from './body-on-disk.ts'
import { controlOf } from './cdn-cache-control.ts'
import { mayReplaceError, useOf } from './fresh-or-stale.ts'
import { variantOf } from './match-vary.ts'
import { PrivatePaths } from './private-paths.ts'
import { freshnessOf, type Heuristic } from './response-age.ts'
import { isSameOrSlice, matches, type Stored, variantNames } from './response-store.ts'
import { conditionsFor, updatedFields, withDate, withoutConditions } from './revalidation.ts'
import { forbidsStoring, isCookie, storable } from './storable.ts'
import { type Resource, type StorageOptions, storeArriving } from './store-arriving.ts'

export interface CoalescerOptions extends StorageOptions {
  readonly heuristic: Heuristic
  /** Whether responses that set a cookie may be stored. Every client then gets the same cookie. */
  readonly sharesCookies: boolean
  /** Maximum staleness of a response that replaces an error, if the origin does not state it. */
  readonly staleOnErrorMs: number
  readonly now: () => number
  readonly after: Clock['after']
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
  readonly stored: Stored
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

interface Flight {
  readonly key: string
  readonly outcome: Promise<Outcome>
  readonly canceller: Canceller
  /** Clients that need the response; background requests count as one. */
  clients: number
  isStored: boolean
  /** Set if the resource was invalidated in the meantime. */
  outdated: boolean
}

/**
 * How long a request waits for the response to another one. Longer if the resource is known to be shareable, because it
 * was stored before.
 */
const waitMs = { known: 2000, unknown: 500 }
/** How long requests are not coalesced after a response could not be shared. */
const unsharedMs = 10_000
const unsharedBytesMax = 1024 * 1024

/**
 * Complete resources fetched at once after range requests, for one site and origin. One requested byte can cause
 * the transfer of a whole file, and these fetches use connections that readers need.
 */
const completingMax = 4

export class RequestCoalescer {
  readonly #options: CoalescerOptions
  /** Others may wait for these requests. */
  readonly #flights = new Map<string, Flight>()
  /** Flights stay here until their responses are complete. */
  readonly #running = new Set<Flight>()
  /** Requests with one of these flight keys are not coalesced until its time. */
  readonly #unshared = createSieve<{ until: number; flightKey: string }>({
    bytesMax: unsharedBytesMax,
    bytesOf: ({ flightKey }) => 2 * flightKey.length,
  })
  readonly #privatePaths = new PrivatePaths()
  readonly #invalidations = { count: 0 }
  #completing = 0

  constructor(options: CoalescerOptions) {
    this.#options = options
  }

  /** Rejects with the reason of the request's signal. */
  async fetch(key: string, request: IngressRequest, fetchOrigin: FetchFromOrigin): Promise<Outcome> {
    const { store, meter, now } = this.#options
    const flightKey = store.flightKey(key, request.fields)
    const until = now() + (store.has(key) ? waitMs.known : waitMs.unknown)
    let previous: Flight | undefined
    // After an error the first waiting request is forwarded, and the others wait for that one. So nothing may be
    // awaited between this look-up and the start of the request.
    while (!this.#isUnshared(flightKey)) {
      const flight = this.#flights.get(flightKey)
      if (flight === undefined || flight === previous) break
      const shared = await this.#waitFor(flight, request, until - now())
      if (shared === 'late') this.#markUnshared(flightKey)
      else if (shared !== undefined) {
        meter.count('cache.collapsed')
        return { ...shared, cookies: [], collapsed: true }
      }
      previous = flight
    }
    const started = this.#start(key, request, fetchOrigin)
    const cancellation = cancellationOf(request)
    cancellation.watch({ cancelled: reason => leaveFlight(started, reason) })
    return orCancelled(started.outcome, cancellation)
  }

  /** For a request that nobody can wait for. The result takes its response, and stores it if that is allowed. */
  beginAlone(key: string, request: IngressRequest): (response: IngressResponse) => Outcome {
    const requestedAt = this.#options.now()
    const resource = new LoneFetch(key, this.#invalidations)
    return response => this.#evaluate(resource, request, undefined, response, requestedAt)
  }

  /** Fetches in the background, unless a request is in progress already. Returns the response if it is stored. */
  async refresh(
    key: string,
    request: IngressRequest,
    fetchOrigin: FetchFromOrigin,
  ): Promise<Stored | undefined> {
    const { store } = this.#options
    if (this.#flights.has(store.flightKey(key, request.fields))) return undefined
    const result = await this.#start(key, request, fetchOrigin).outcome
    if (result.kind === 'stored') return result.stored
    discard(result.response.body)
    // The resource is no longer cacheable.
    if (result.response.status < 500 && !result.isTemporary) store.remove(key)
    return undefined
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
    const { store, meter } = this.#options
    const flightKey = store.flightKey(key, request.fields)
    if (!this.#hasRoom(bytes) || this.#isUnshared(flightKey)) return
    meter.count('cache.completed')
    this.#completing++
    try {
      const stored = await this.refresh(key, request, fetchOrigin)
      await stored?.body.done
      // The next range request must not try again.
      if (stored !== undefined && !(await stored.body.kept)) this.#markUnshared(flightKey)
    } finally {
      this.#completing--
    }
  }

  /** Whether recent responses for such requests could not be shared. */
  isUnshared(key: string, request: readonly Field[]): boolean {
    return this.#isUnshared(this.#options.store.flightKey(key, request))
  }

  /** Whether the origin has forbidden to store all responses for similar paths. */
  isPrivate({ target }: IngressRequest): boolean {
    return this.#privatePaths.has(target)
  }

  /** Removes the resource; responses in progress are not stored either. */
  invalidate(key: string): void {
    this.#options.store.remove(key)
    this.#outdate(flight => isSameOrSlice(flight.key, key))
  }

  /** No response in progress is stored, or shared with later requests. */
  outdateAll(): void {
    this.#outdate(() => true)
  }

  #outdate(isAffected: (flight: Flight) => boolean): void {
    this.#invalidations.count++
    for (const flight of this.#running) if (isAffected(flight)) flight.outdated = true
    for (const [flightKey, flight] of this.#flights) if (flight.outdated) this.#flights.delete(flightKey)
  }

  #hasRoom(bytes: number): boolean {
    const { arriving, bodyBytesMax, files } = this.#options
    if (this.#completing >= completingMax) return false
    if (files !== undefined && bytes >= fileBytesMin) return true
    if (bytes > bodyBytesMax || !arriving.acquire(bytes)) return false
    arriving.release(bytes)
    return true
  }

  #markUnshared(flightKey: string): void {
    this.#unshared.set(flightKey, { until: this.#options.now() + unsharedMs, flightKey })
  }

  #isUnshared(flightKey: string): boolean {
    return (this.#unshared.get(flightKey)?.until ?? 0) > this.#options.now()
  }

  /** Returns the response to another client's request, or undefined if it cannot be shared. */
  async #waitFor(
    flight: Flight,
    request: IngressRequest,
    ms: number,
  ): Promise<StoredOutcome | 'late' | undefined> {
    flight.clients++
    const cancellation = cancellationOf(request)
    const late = Promise.withResolvers<'late'>()
    const cancel = this.#options.after(ms, () => late.resolve('late'))
    try {
      return await orCancelled(
        Promise.race([this.#sharedOutcome(flight, request), late.promise]),
        cancellation,
      )
    } finally {
      cancel()
      leaveFlight(flight, cancellation.reason)
    }
  }

  async #sharedOutcome(flight: Flight, request: IngressRequest): Promise<StoredOutcome | undefined> {
    const outcome = await flight.outcome.catch(() => undefined)
    if (outcome === undefined || !this.#isShared(outcome, request)) return undefined
    const { body, sizeBytes } = outcome.stored
    return sizeBytes !== undefined || (await body.kept) ? outcome : undefined
  }

  /** Whether the response may be used for other requests at this moment. */
  #isShared(outcome: Outcome, request: IngressRequest): outcome is StoredOutcome {
    if (outcome.kind !== 'stored') return false
    const { stored } = outcome
    return matches(stored, request.fields) && useOf(stored.freshness, [], this.#options.now()) !== 'validate'
  }

  #start(key: string, request: IngressRequest, fetchOrigin: FetchFromOrigin): Flight {
    const { store, now } = this.#options
    const flightKey = store.flightKey(key, request.fields)
    const old = store.find(key, request.fields)
    const conditions = old && conditionsFor(old.fields)
    const canceller = new Canceller()
    const requestedAt = now()
    const kept = withoutConditions(request.fields).filter(field => !isNamed(field[0], 'range'))
    const isJoinable = !this.#isUnshared(flightKey) && !this.#flights.has(flightKey)
    // The body of a GET is not part of the key, so it is not forwarded.
    const changes = { fields: [...kept, ...(conditions ?? [])], body: noBody }
    const outcome = fetchOrigin(changes, isJoinable, canceller).then(response =>
      this.#evaluate(flight, request, old, response, requestedAt),
    )
    const flight: Flight = { key, outcome, canceller, clients: 1, isStored: false, outdated: false }
    this.#running.add(flight)
    if (isJoinable) this.#flights.set(flightKey, flight)
    const finish = (): void => {
      this.#running.delete(flight)
      if (this.#flights.get(flightKey) === flight) this.#flights.delete(flightKey)
    }
    outcome.then(result => {
      flight.isStored = result.kind === 'stored'
      const isConclusive = result.kind === 'stored' || !result.isTemporary
      if (isJoinable && isConclusive && !this.#isShared(result, request)) this.#markUnshared(flightKey)
      if (result.kind === 'stored') void result.stored.body.kept.then(finish)
      else finish()
    }, finish)
    return flight
  }

  /** Evaluates a response: stores it, shares it, or passes it to one client. */
  #evaluate(
    resource: Resource,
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
      if (!storable({ request, response: stored, freshness, sharesCookies })) store.remove(resource.key)
      else if (!resource.outdated) store.put(resource.key, renewed)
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
    const publicTarget = request.proxied && detachedString(request.proxied.publicTarget)
    const head = { status, fields, freshness, names, variant, sizeBytes: response.sizeBytes, publicTarget }
    const stored = storeArriving(this.#options, resource, response, head)
    if (typeof stored === 'string') return { kind: 'passed', response, isTemporary: stored === 'no memory' }
    return { kind: 'stored', stored, status, cookies: [] }
  }
}

/** Nobody keeps a list of these fetches, so each counts as outdated after any invalidation. */
class LoneFetch implements Resource {
  readonly key: string
  readonly #invalidations: { readonly count: number }
  readonly #countAtStart: number

  constructor(key: string, invalidations: { readonly count: number }) {
    this.key = key
    this.#invalidations = invalidations
    this.#countAtStart = invalidations.count
  }

  get outdated(): boolean {
    return this.#invalidations.count !== this.#countAtStart
  }
}

/** Aborts a request that no client needs any more, unless its response is being stored. */
function leaveFlight(flight: Flight, reason: unknown): void {
  if (--flight.clients === 0 && !flight.isStored)
    flight.canceller.cancel(reason ?? new DOMException('Nobody waits for the response.', 'AbortError'))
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
