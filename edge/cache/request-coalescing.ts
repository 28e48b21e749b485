// Request coalescing: concurrent requests for the same resource share one request to the origin (RFC 9111 §4).
//
// The first request is forwarded, and the others wait for its response, however slow. A response is shared if it is
// cacheable, and either complete or of known length: such a body is stored as a whole, so a slow visitor does not hold
// up the others. Errors are never shared. Requests for a resource that is known not to be shareable never wait.
//
// The fetches are entries of the store, so it makes no difference in which thread a request waits.

import { within } from '../../base/concurrency/within.ts'
import type { Share } from '../../base/limits/fair-share.ts'
import { standInAddress } from '../../base/pages/own-requests.ts'
import { passesOf } from '../proxy/origin-messages.ts'
import { isInBacklog } from '../proxy/origin-slots.ts'
import type { SlotScope } from '../proxy/slot-queue.ts'
import { discard, noBody } from '../semantics/body.ts'
import { type Cancellation, Canceller, cancellationOf } from '../semantics/cancellation.ts'
import type { Field, IngressRequest, IngressResponse } from '../semantics/message.ts'
import { fieldValue, hasField, isNamed, withChanges } from '../semantics/message.ts'
import { controlOf } from './cdn-cache-control.ts'
import { hasCredentials, isMarkedPublic } from './credentials.ts'
import { useOf } from './fresh-or-stale.ts'
import { variantOf } from './match-vary.ts'
import { PrivatePaths } from './private-paths.ts'
import { freshnessOf, type Heuristic } from './response-age.ts'
import { conditionsFor, tagConditionFor, updatedFields, withDate, withoutConditions } from './revalidation.ts'
import { type Sharing, SharingHints } from './sharing-hints.ts'
import { type FallbackOptions, StaleFallback } from './stale-fallback.ts'
import { forbidsStoring, hasStatedLifetime, isCookie, isOffered, isTaggedFile, storable } from './storable.ts'
import { fileBytesMin } from './store/body-files.ts'
import { JoinedFlight, type OwnFlight } from './store/flights.ts'
import { storeArriving, whileWanted } from './store-arriving.ts'
import { type Head, matches, type Readable, type Stored, variantNames } from './stored-response.ts'
import type { StorageOptions } from './unsized-body.ts'

export interface CoalescerOptions extends StorageOptions, FallbackOptions, SlotScope {
  /** Name of this cache in Cache-Status and CDN-Loop: a token. */
  readonly name: string
  /** Limit on the complete resources that are fetched after range requests. */
  readonly completing: Share
  readonly heuristic: Heuristic
  /** Whether responses that set a cookie may be stored. Every client then gets the same cookie. */
  readonly sharesCookies: boolean
  /** Receives errors of background fetches other than Faults. */
  readonly onBug: (error: unknown) => void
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
  /** Absent if the next response may well be shareable: this one is an error, or there was no memory for it. */
  readonly sharing?: Sharing | undefined
}

/** Why a request did not get the response that it waited for. A list has the fields by which that one varies. */
type Missed = 'failed' | 'slow' | 'late' | readonly string[]

interface Wait {
  readonly wasShared: boolean
  readonly mayBeAwaited: boolean
  readonly mayBePersonal: boolean
}

/** Timeouts of waits that may yield nothing. The short one equals nginx's proxy_cache_lock. */
const waitMs = { personal: 500, short: 5000, long: 30_000 }
/** Unsuccessful waits for other requests before a request goes to the origin itself. */
const waitsMax = 3
/** A larger file without a lifetime would displace many responses, and may never be wanted again. */
const taggedBytesMax = 256 * 1024 * 1024

export class RequestCoalescer {
  readonly fallback: StaleFallback
  readonly #options: CoalescerOptions
  readonly #privatePaths: PrivatePaths
  readonly #hints: SharingHints

  constructor(options: CoalescerOptions) {
    this.fallback = new StaleFallback(options)
    this.#options = options
    this.#privatePaths = new PrivatePaths(options.hints)
    this.#hints = new SharingHints(options)
  }

  /** `seen` is the stored response that the caller could not use. Rejects with the reason of the request's signal. */
  fetch(key: string, request: IngressRequest, fetchOrigin: FetchFromOrigin, seen?: Stored): Promise<Outcome> {
    // The copy of the public page must not replace one that is known to be personal.
    const isPersonal = hasCredentials(request.fields) && this.#hints.obstacle(key, request) === 'private'
    if (seen === undefined || isPersonal || !this.fallback.replacesDelay(seen, request))
      return this.#fetch(key, request, fetchOrigin, seen)
    const stale = this.fallback.atOnce(key, request)
    if (stale === undefined) return this.#fetchOrStale(key, request, fetchOrigin, seen)
    this.refresh(key, request, fetchOrigin, seen).catch(this.#options.onBug)
    return Promise.resolve(standIn(stale))
  }

  /** If a stale response is served, the forwarded request continues in the background. */
  async #fetchOrStale(
    key: string,
    request: IngressRequest,
    fetchOrigin: FetchFromOrigin,
    seen: Stored,
  ): Promise<Outcome> {
    const cancellation = cancellationOf(request)
    const canceller = new Canceller()
    if (cancellation.reason !== undefined) throw cancellation.reason
    const watcher = { cancelled: (reason: unknown) => canceller.cancel(reason!) }
    cancellation.watch(watcher)
    let isForwarded = false
    const forward: FetchFromOrigin = (...args) => {
      isForwarded = true
      return fetchOrigin(...args)
    }
    const outcome = this.#fetch(key, withChanges(request, {}, canceller), forward, seen)
    const stale = await this.fallback.insteadOf(outcome, key, request)
    if (stale === undefined) return outcome
    cancellation.unwatch(watcher)
    if (!isForwarded) canceller.cancel(new Error('A stale response was served.'))
    outcome.then(
      dropUnread,
      error => error === (canceller.reason ?? cancellation.reason) || this.#options.onBug(error),
    )
    return standIn(stale)
  }

  async #fetch(
    key: string,
    request: IngressRequest,
    fetchOrigin: FetchFromOrigin,
    seen: Stored | undefined,
  ): Promise<Outcome> {
    const { store, name } = this.#options
    let lane = 0
    let isSecond = false
    let flightKey = store.flightKey(key, request.fields)
    let previous: number | undefined
    // After a miss the first waiting request is forwarded, and the others wait for that one.
    for (let waits = 0; waits < waitsMax && !this.isUnshared(key, request); waits++) {
      const flight = store.join(key, flightKey + 2 * lane + Number(isSecond))
      if (!(flight instanceof JoinedFlight))
        return this.#overtaken(flight, request, seen) ?? this.#forward(flight, request, fetchOrigin, true)
      try {
        const expected = this.#hints.expected(key, request)
        if (flight.id === previous || expected === 'private' || asksForEvents(request)) break
        previous = flight.id
        if (!isSecond && isInBacklog(this.#options, request.target)) {
          isSecond = true
          continue
        }
        // In a loop, or if two edges take each other for the shield, the fetch waits for this very request. That is
        // impossible among requests that have passed equally many edges.
        const passes = passesOf(request.fields, name)
        const mayBeAwaited = lane !== passes
        const result = await this.#waitFor(flight, key, request, {
          wasShared: expected === 'shared',
          mayBeAwaited,
          mayBePersonal: !isSecond && expected !== 'shared' && mayBePersonal(request),
        })
        // The page may be slow only for that visitor. One further fetch finds out, and the others wait for it.
        if (result === 'slow') isSecond = true
        else if (result === 'late' && mayBeAwaited) lane = passes
        else if (result === 'late') this.#hints.note(key, request, 'private')
        else if (result !== 'failed') {
          if ('kind' in result) return result
          flightKey = store.flightKey(key, request.fields, result)
        }
      } finally {
        flight.leave()
      }
    }
    return this.#forward(store.beginAlone(key), request, fetchOrigin, false)
  }

  /** For a request that nobody can wait for. The result takes its response, and stores it if that is allowed. */
  beginAlone(key: string, request: IngressRequest): (response: IngressResponse) => Outcome {
    const requestedAt = this.#options.now()
    const flight = this.#options.store.beginAlone(key)
    return response => {
      const outcome = this.#evaluate(flight, request, undefined, response, requestedAt)
      if (outcome.kind === 'stored') this.#learn(key, request, outcome, requestedAt)
      return this.#land(flight, outcome)
    }
  }

  /**
   * Replaces `seen` in the background, unless another request does or did. No visitor waits, so the origin gets no
   * visitor's address. Resolves when the body has arrived.
   */
  async refresh(
    key: string,
    request: IngressRequest,
    fetchOrigin: FetchFromOrigin,
    seen?: Stored,
  ): Promise<void> {
    const { store } = this.#options
    const flight = store.join(key, store.flightKey(key, request.fields))
    if (flight instanceof JoinedFlight) return flight.leave()
    if (this.#newerThan(seen, key, request) !== undefined) return flight.end()
    const isShared = !this.isUnshared(key, request)
    const asEdge: FetchFromOrigin = (changes, ...rest) =>
      fetchOrigin({ ...changes, client: standInAddress }, ...rest)
    const outcome = await this.#run(flight, request, asEdge, new Canceller(), isShared)
    // A page that may be withdrawn must not be served for as long as the origin fails.
    if (seen?.freshness.isDoubted && outcome.kind === 'passed' && isError(outcome.response.status))
      store.amend(key, { isChanged: true })
    const isUseful =
      outcome.kind === 'stored' &&
      (await outcome.kept) !== false &&
      this.#suitsWaiter(outcome.stored, request)
    // The next range request must not try again.
    if (!isUseful && !this.isUnshared(key, request)) this.#hints.note(key, request, 'paused')
    dropUnread(outcome)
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
    const isPaused = this.#hints.obstacle(key, request) === 'paused'
    if (!this.#hasRoom(bytes) || isPaused || !completing.acquire(1)) return
    meter.count('cache.completed')
    await this.refresh(key, request, fetchOrigin, seen).finally(() => completing.release(1))
  }

  /** Whether recent responses for such requests could not be shared. */
  isUnshared(key: string, request: IngressRequest): boolean {
    return this.#hints.obstacle(key, request) !== undefined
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

  /** Whether the response may be used for other requests at this moment. */
  #isShared(head: Head, request: IngressRequest): boolean {
    return matches(head, request.fields) && useOf(head.freshness, [], this.#options.now()) !== 'validate'
  }

  /** A page that takes longer than its lifetime is stale on arrival, but no newer one can be had. */
  #suitsWaiter(head: Head, request: IngressRequest): boolean {
    return hasStatedLifetime(head.freshness) ? matches(head, request.fields) : this.#isShared(head, request)
  }

  #learn(key: string, request: IngressRequest, outcome: Outcome, requestedAt: number): void {
    const note = (sharing: Sharing): void =>
      this.#hints.note(key, request, sharing, this.#options.now() - requestedAt)
    if (isError(outcome.kind === 'passed' ? outcome.response.status : outcome.status)) return
    if (outcome.kind === 'passed') {
      if (outcome.sharing !== undefined) note(outcome.sharing)
    } else if (!this.#suitsWaiter(outcome.stored, request)) note('private')
    else if (outcome.kept === undefined || outcome.stored.sizeBytes !== undefined) note('shared')
    else void outcome.kept.then(isWhole => note(isWhole ? 'shared' : 'paused'))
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

  /** Returns the response to another client's request. The timeouts of that request limit the wait. */
  async #waitFor(
    flight: JoinedFlight,
    key: string,
    request: IngressRequest,
    wait: Wait,
  ): Promise<StoredOutcome | Missed> {
    const { store, now } = this.#options
    const deadlines: { head?: number; body?: number } = {}
    const cancelled = orCancelled(new Promise<never>(() => {}), cancellationOf(request))
    cancelled.catch(() => {})
    const share = (stored: Stored | undefined, status: number): StoredOutcome | Missed => {
      if (stored?.key !== key) return 'failed'
      const suits = isError(status)
        ? this.#isShared(stored, request) ||
          (status !== stored.status && this.fallback.replacesError(stored, request))
        : this.#suitsWaiter(stored, request)
      return suits ? this.#collapsed(stored, status) : stored.names
    }
    for (;;) {
      const changed = flight.nextChange()
      const result = flight.result()
      if (result === 'failed') return result
      if (typeof result === 'number') return share(store.find(key, request.fields), result)
      if (result !== 'pending' && !('announced' in result)) return share(result, result.status)
      const head = result === 'pending' ? undefined : result.announced
      if (head !== undefined && !this.#suitsWaiter(head, request)) return head.names
      const limitMs = waitLimitMs(request, head, wait)
      const leftMs = (deadlines[head === undefined ? 'head' : 'body'] ??= now() + limitMs) - now()
      if (leftMs <= 0) return head === undefined && wait.mayBePersonal ? 'slow' : 'late'
      const next = Promise.race([changed, cancelled])
      await (Number.isFinite(leftMs) ? within(this.#options, leftMs, next) : next)
    }
  }

  /** When the client leaves, the request continues as long as others wait for it or its response is being stored. */
  #forward(
    flight: OwnFlight,
    request: IngressRequest,
    fetchOrigin: FetchFromOrigin,
    isShared: boolean,
  ): Promise<Outcome> {
    const cancellation = cancellationOf(request)
    const canceller = new Canceller()
    const outcome = this.#run(flight, request, fetchOrigin, canceller, isShared)
    const cancelled = (reason: unknown): void => void flight.whenUnwanted(() => canceller.cancel(reason!))
    if (cancellation.reason === undefined) cancellation.watch({ cancelled })
    else {
      outcome.catch(() => {})
      cancelled(cancellation.reason)
    }
    return orCancelled(outcome, cancellation)
  }

  /** `isShared`: whether others may wait for this request. */
  async #run(
    flight: OwnFlight,
    request: IngressRequest,
    fetchOrigin: FetchFromOrigin,
    canceller: Canceller,
    isShared: boolean,
  ): Promise<Outcome> {
    const { store, now } = this.#options
    const old = store.find(flight.key, request.fields)
    // Dates have whole seconds, so the origin might confirm a page that has just changed.
    const validators = old?.freshness.isChanged ? undefined : old?.fields
    const conditions = validators && (isOffered(old!, request) ? conditionsFor : tagConditionFor)(validators)
    const requestedAt = now()
    const kept = withoutConditions(request.fields).filter(field => !isNamed(field[0], 'range'))
    // The body of a GET is not part of the key, so it is not forwarded.
    const send = (fields: Field[]) => fetchOrigin({ fields, body: noBody }, isShared, canceller)
    try {
      let response = await send([...kept, ...(conditions ?? [])])
      const isGone = old?.body.keep() === false
      if (isGone && response.status === 304) response = await send(kept)
      const outcome = this.#evaluate(flight, request, isGone ? undefined : old, response, requestedAt)
      if (isShared || outcome.kind === 'stored') this.#learn(flight.key, request, outcome, requestedAt)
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
    const { heuristic, sharesCookies, store, now } = this.#options
    const receivedAt = now()
    const { status } = response
    const fields = withDate(response.fields, receivedAt)
    const times = { requestedAt, receivedAt }
    if (status === 304 && old !== undefined) {
      discard(response.body)
      const cookies = sharesCookies ? [] : fields.filter(isCookie)
      const confirmed = fields.filter(field => !cookies.includes(field))
      const stored = { ...old, fields: updatedFields(old.fields, confirmed) }
      const freshness = freshnessOf(stored, times, heuristic)
      const renewed = { ...stored, freshness, isPublic: isMarkedPublic(stored.fields, freshness) }
      if (storable({ request, response: stored, freshness, sharesCookies })) flight.renew(renewed)
      return { kind: 'stored', stored: renewed, status, cookies }
    }
    const stale = old && isError(status) ? this.fallback.insteadOfError(flight.key, request) : undefined
    if (stale !== undefined) {
      discard(response.body)
      return standIn(stale, status)
    }
    // This is an error page of the edge.
    if (response.body instanceof Uint8Array && response.source === undefined)
      return { kind: 'passed', response }
    if (forbidsStoring(controlOf(fields))) {
      if (status < 400) this.#privatePaths.noteForbidden(request.target)
      return { kind: 'passed', response, sharing: unstorableSharing(status) }
    }
    const freshness = freshnessOf({ status, fields }, times, heuristic)
    const exchange = { request, response, freshness, sharesCookies }
    const isStorable = storable(exchange)
    if (!isStorable && !(isTaggedFile(exchange) && this.#isWorthKeeping(flight.key, request, response))) {
      // One visitor's request must not end the coalescing for all.
      const isByRequest = /no-store/i.test(fieldValue(request.fields, 'cache-control') ?? '')
      return { kind: 'passed', response, sharing: isByRequest ? undefined : unstorableSharing(status) }
    }
    this.#privatePaths.noteStorable(request.target)
    const names = variantNames(fields, request.fields)
    const variant = variantOf(names, request.fields)
    const head = {
      status,
      fields,
      freshness,
      names,
      variant,
      publicTarget: request.proxied?.publicTarget,
      isPublic: isMarkedPublic(fields, freshness),
    }
    const arriving = storeArriving(
      this.#options,
      flight,
      isStorable ? response : whileWanted(response, request),
      head,
    )
    if (arriving === 'too long' && old !== undefined) store.invalidate(flight.key)
    if (typeof arriving === 'string')
      return { kind: 'passed', response, sharing: arriving === 'no memory' ? undefined : 'paused' }
    return { kind: 'stored', ...arriving, status, cookies: [] }
  }

  /** Requests for a file without a lifetime do not wait for each other, so several may bring the same bytes. */
  #isWorthKeeping(key: string, request: IngressRequest, { fields, sizeBytes = 0 }: IngressResponse): boolean {
    const isSame = (copy: Head): boolean =>
      !hasStatedLifetime(copy.freshness) &&
      !copy.freshness.isChanged &&
      fieldValue(copy.fields, 'etag') === fieldValue(fields, 'etag') &&
      matches(copy, request.fields)
    return sizeBytes <= taggedBytesMax && !this.#options.store.copiesOf(key).some(isSame)
  }
}

const standIn = (stored: Stored, status = 504): StoredOutcome => ({
  kind: 'stored',
  stored,
  status,
  cookies: [],
})

function dropUnread(outcome: Outcome): void {
  if (outcome.kind === 'passed') discard(outcome.response.body)
}

/** RFC 5861 §4 */
export function isError(status: number): boolean {
  return status === 500 || (status >= 502 && status <= 504)
}

/** A page that is missing or refused now may be published in a moment. */
const unstorableSharing = (status: number): Sharing => (status < 400 ? 'private' : 'paused')

const asksForEvents = ({ fields }: IngressRequest): boolean =>
  fieldValue(fields, 'accept') === 'text/event-stream'

const mayBePersonal = ({ fields, proxied }: IngressRequest): boolean =>
  hasCredentials(fields) && !proxied?.lifetimeS

/** Limits the wait for the head of a response or, once `head` has arrived, for its body of unknown length. */
function waitLimitMs(request: IngressRequest, head: Head | undefined, wait: Wait): number {
  const { wasShared } = wait
  if (head !== undefined) return !wasShared && mayBeEndless(head) ? waitMs.short : waitMs.long
  if (wait.mayBePersonal) return waitMs.personal
  if (wait.mayBeAwaited) return waitMs.short
  if (wasShared || !hasCredentials(request.fields)) return Number.POSITIVE_INFINITY
  // RFC 9111 §3.5: with Authorization, the response is private unless the origin says otherwise.
  return hasField(request.fields, 'authorization') ? waitMs.short : waitMs.long
}

/** For a body of unknown length. Most documents end, while radio and logs may not. */
const mayBeEndless = ({ fields }: Head): boolean =>
  !/^[^;]*[/+](html|xml|json)\s*(;|$)/i.test(fieldValue(fields, 'content-type') ?? '')

/** The watcher ends with the cancellation, which belongs to one request. */
function orCancelled<T>(promise: Promise<T>, cancellation: Cancellation): Promise<T> {
  if (cancellation.reason !== undefined) return Promise.reject(cancellation.reason)
  return new Promise((resolve, reject) => {
    cancellation.watch({ cancelled: reject })
    promise.then(resolve, reject)
  })
}
