// The shared cache of a reverse proxy: decides which requests are answered from the store and which are forwarded.
//
// Implements RFC 9111, stale responses (RFC 5861), CDN-Cache-Control (RFC 9213) and Cache-Status (RFC 9211). The rules
// are pure functions in `edge/cache/`; this step applies them in order. The next step contacts the origin, with the
// conditions of the cache instead of the client's.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { controlOf } from '../cache/cdn-cache-control.ts'
import { confirmCopy } from '../cache/confirm-copy.ts'
import { hasCredentials, isMarkedPublic } from '../cache/credentials.ts'
import { useOf, wantsOnlyCached } from '../cache/fresh-or-stale.ts'
import { invalidated, isSafe } from '../cache/invalidation.ts'
import {
  changedAt,
  noteChange,
  noticeKeysMax,
  type PageNotice,
  type SiteCache,
} from '../cache/page-notices.ts'
import { asComplete, cacheableBytesOf } from '../cache/partial-responses.ts'
import { PublicAssets, type PublicAssetsOptions } from '../cache/public-assets.ts'
import {
  type CoalescerOptions,
  type FetchFromOrigin,
  isError,
  type Outcome,
  RequestCoalescer,
} from '../cache/request-coalescing.ts'
import { freshnessOf } from '../cache/response-age.ts'
import {
  type CacheOutcome,
  type Fwd,
  responseFromStored,
  withCacheStatus,
} from '../cache/response-from-cache.ts'
import {
  isValidatorField,
  requiresOrigin,
  sameRepresentation,
  updatedFields,
  withDate,
} from '../cache/revalidation.ts'
import { type SliceCache, SlicedFile } from '../cache/sliced-file.ts'
import { forbidsStoring, isCookie, isOffered } from '../cache/storable.ts'
import { fileBytesMin } from '../cache/store/body-files.ts'
import { BodyGoneFault } from '../cache/store/stored-body.ts'
import type { Readable, Stored } from '../cache/stored-response.ts'
import { type CacheRead, readForUser } from '../cache/user-reads.ts'
import { type PageKeys, WithdrawnPages } from '../cache/withdrawn-pages.ts'
import { errorPage } from '../error-page.ts'
import { announcesContent, loops, type Origin, pathOf } from '../proxy/origin-messages.ts'
import { clientOf } from '../proxy/site-slots.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { discard, noBody } from '../semantics/body.ts'
import { Canceller, cancellationOf } from '../semantics/cancellation.ts'
import {
  type Answer,
  hasField,
  type IngressRequest,
  type IngressResponse,
  withChanges,
} from '../semantics/message.ts'

export interface CacheOptions extends CoalescerOptions, PublicAssetsOptions, SiteCache {
  readonly origin: Pick<Origin, 'name'>
  /** Size of the slices in which larger resources are stored for range requests. */
  readonly sliceBytes: number
  /** Passes a notice to the other edges. */
  readonly onNotice?: ((notice: PageNotice) => void) | undefined
}

type Next = (context: RequestContext) => Answer

/** Longest waits for a response of the previous run that is not loaded yet. */
const restoreMs = { beforeOrigin: 250, besideOrigin: 5000 }

export function proxyCache(options: CacheOptions): IngressStep {
  const tell: Cache['tell'] = (kind, keys, { client }) =>
    options.onNotice?.({ kind, keys: keys.slice(0, noticeKeysMax), client: clientOf(client) })
  const cache = {
    ...options,
    tell,
    assets: new PublicAssets(options),
    coalescer: new RequestCoalescer(options),
    withdrawn: new WithdrawnPages({ ...options, tell }),
  }
  return (context, next) => new CacheRequest(cache, context, next).answer()
}

interface Cache extends CacheOptions, SliceCache {
  readonly withdrawn: WithdrawnPages
  readonly assets: PublicAssets
  readonly tell: (kind: PageNotice['kind'], keys: readonly string[], request: IngressRequest) => void
}

/** One request on its way through the cache. */
class CacheRequest implements CacheRead {
  readonly #cache: Cache
  readonly #context: RequestContext
  readonly request: IngressRequest
  readonly #nextStep: Next
  readonly #address: CacheAddress
  readonly key: string

  constructor(cache: Cache, context: RequestContext, next: Next) {
    this.#cache = cache
    this.#context = context
    this.request = context.request
    this.#nextStep = next
    this.#address = addressOf(context, cache.origin)
    this.key = `${this.#address.origins} ${this.#address.path}`
  }

  answer(): Answer {
    const { method, fields, proxied } = this.request
    if (method !== 'GET' && method !== 'HEAD') return this.#otherMethod()
    // The body of such a GET may change the response but is not part of the key. Requests in a loop are not cached
    // either.
    const odd = hasField(fields, 'upgrade') || announcesContent(this.request) === true
    if (odd || loops(fields, this.#cache.name)) return this.#bypass('bypass', this.#nextStep)
    if (proxied?.bypassesCache || requiresOrigin(fields)) return this.#bypass('bypass')
    const restored = this.#cache.store.whenRestored(this.key, restoreMs.beforeOrigin)
    return restored === undefined ? this.#read() : restored.then(() => this.#readWhileRestoring())
  }

  #read(): Answer {
    const { fields } = this.request
    const stored = this.#cache.store.find(this.key, fields)
    return stored === undefined && hasCredentials(fields)
      ? readForUser(this.#cache, this)
      : this.readOwn(stored)
  }

  readOwn(stored?: Stored): Answer {
    return this.request.method === 'GET' ? this.#get(stored) : this.#head()
  }

  of(request: IngressRequest): CacheRequest {
    return new CacheRequest(this.#cache, { ...this.#context, request }, this.#nextStep)
  }

  /** Asks the origin if the saved response is late. That response is still served if the origin fails or hangs. */
  async #readWhileRestoring(): Promise<IngressResponse> {
    const { store } = this.#cache
    const restored = store.whenRestored(this.key, restoreMs.besideOrigin)
    const answer = Promise.resolve(this.#read())
    if (restored === undefined) return answer
    const first = await Promise.race([answer, restored.then(() => undefined)])
    if (first !== undefined && !isError(first.status)) return first
    await restored
    if (store.find(this.key, this.request.fields) === undefined) return answer
    discardLater(answer)
    return this.#read()
  }

  /** Forwards a GET or HEAD, whose response may end the stored copies. */
  #forward(context: RequestContext): Answer {
    const { store, withdrawn } = this.#cache
    const keys: PageKeys = [this.key, `${this.#otherOrigins()} ${this.#address.path}`]
    const before = store.withdrawals
    // The shield may not know of the withdrawal, and would hand back its own copy.
    const avoidsShield =
      context.isShared && withdrawn.withdrawnAt(this.key) > 0 && store.copiesOf(this.key).length === 0
    const changed = context.isShared ? changedAt(this.#cache, this.key) : 0
    const sent = changed > 0 ? { ...context, changedAt: changed } : context
    return andThen(
      this.#nextStep(avoidsShield ? { ...sent, isShared: false } : sent),
      response =>
        withdrawn.examine(keys, context.request, response, before)?.then(() => response) ?? response,
    )
  }

  /** Returns the `origins` of the address for the other of HTTP and HTTPS, at its usual port. */
  #otherOrigins(): string {
    const { secure, proxied } = this.request
    const { host } = required(this.#context, 'authority')
    return `${secure ? 'http://' : 'https://'}${host} ${this.#cache.origin.name} ${proxied?.alias ?? ''}`
  }

  get #next(): Next {
    return context => this.#forward(context)
  }

  get fetchOrigin(): FetchFromOrigin {
    return (changes, isShared = false, cancellation) => {
      const request = withChanges(this.request, changes, cancellation)
      return Promise.resolve(this.#forward({ ...this.#context, request, isShared }))
    }
  }

  #get(stored: Stored | undefined): Answer {
    const { store, coalescer, meter, now, onBug } = this.#cache
    const { fields } = this.request
    const use = stored && useOf(stored.freshness, fields, now())
    if (use === 'fresh' || use === 'stale') {
      meter.count('cache.hits')
      if (use === 'stale')
        void coalescer.refresh(this.key, this.request, this.fetchOrigin, stored).catch(onBug)
      return this.#fromStored(stored!, { hit: true })
    }
    if (wantsOnlyCached(fields)) return notCached()
    // A range of a large file must not wait for all bytes before it, if the file has changed.
    if (hasField(fields, 'range') && (stored?.body.sizeBytes ?? fileBytesMin) >= fileBytesMin)
      return stored && !isOffered(stored, this.request) ? this.#confirmPart(stored) : this.#getPart(stored)
    if (stored !== undefined || !SlicedFile.isKnown(store, this.key, this.request))
      return this.#fetchWhole(stored)
    return this.#fromSlices().then(response => response ?? this.#fetchWhole(stored))
  }

  /** `stale` is the stored response that needs validation. */
  #fetchWhole(stale: Stored | undefined): Answer {
    const isStale = stale !== undefined
    const { store, coalescer, meter } = this.#cache
    const hasCondition = this.request.fields.some(isValidatorField)
    const isPrivate = !hasCondition && coalescer.isPrivate(this.request)
    const isAlone = !isStale && (isPrivate || coalescer.isUnshared(this.key, this.request))
    if (isAlone && hasCondition) return this.#bypass('bypass')
    meter.count('cache.misses')
    const fwd = isStale ? 'stale' : store.has(this.key) ? 'vary-miss' : 'uri-miss'
    if (!isAlone)
      return coalescer
        .fetch(this.key, this.request, this.fetchOrigin, stale)
        .then(outcome => this.fromOutcome(outcome, fwd))
    // The request is forwarded unchanged: it has no condition, and no body unless HTTP/2 hides one.
    const evaluate = coalescer.beginAlone(this.key, this.request)
    const answer =
      this.request.body === noBody ? this.#forward(this.#context) : this.fetchOrigin({ body: noBody })
    return andThen(answer, response => this.fromOutcome(evaluate(response), fwd))
  }

  fromOutcome(outcome: Outcome, fwd: Fwd): Answer {
    if (outcome.kind === 'passed') return this.#withStatus(outcome.response, fwd)
    const { status: fwdStatus, collapsed = false } = outcome
    const answer = this.#fromStored(outcome.stored, { fwd, fwdStatus, stored: true, collapsed })
    return andThen(answer, response => ({ ...response, fields: [...response.fields, ...outcome.cookies] }))
  }

  /** A range of a file without a lifetime. */
  async #confirmPart(copy: Stored): Promise<IngressResponse> {
    const outcome = await confirmCopy(this.#cache, this, copy, this.request)
    if (outcome.kind === 'passed' && outcome.response.status < 300) this.#cache.store.invalidate(this.key)
    return this.fromOutcome(outcome, 'stale')
  }

  /** A range that no slice answers at once is forwarded as it is. Its response says what is worth fetching. */
  async #getPart(stale: Stored | undefined): Promise<IngressResponse> {
    const { coalescer, now, onBug } = this.#cache
    const request = this.request
    const sliced = await this.#fromSlices()
    if (sliced !== undefined) return sliced
    const requestedAt = now()
    const isShared = !coalescer.isUnshared(this.key, request)
    const evaluate = coalescer.beginAlone(this.key, request)
    this.#cache.meter.count('cache.bypassed')
    const received = await this.#unlessLate(stale, context => this.#forward({ ...context, isShared }))
    if (received === undefined) return this.#fetchWhole(stale)
    const response = this.#withStatus(received, 'partial')
    const standIn = isError(response.status)
      ? coalescer.fallback.insteadOfError(this.key, request)
      : undefined
    if (standIn !== undefined) {
      discard(response.body)
      return this.#fromStored(standIn, { fwd: 'stale', fwdStatus: response.status, stored: true })
    }
    const times = { requestedAt, receivedAt: now() }
    const bytes = cacheableBytesOf({ request, response, times }, this.#cache)
    if (bytes === undefined) {
      // A file without a lifetime is kept only if a visitor requests all of it.
      const whole = asComplete(received)
      const outcome = whole && evaluate(whole)
      return outcome?.kind === 'stored' ? this.fromOutcome(outcome, 'partial') : response
    }
    const continued = this.#slices().continue(response)
    if (continued === undefined)
      void coalescer.complete(this.key, request, bytes, this.fetchOrigin).catch(onBug)
    return continued ?? response
  }

  #slices(): SlicedFile {
    return new SlicedFile(this.#cache, this.key, this.request, this.fetchOrigin)
  }

  async #fromSlices(): Promise<IngressResponse | undefined> {
    const found = await this.#slices().open()
    if (found === undefined) return undefined
    this.#cache.meter.count('hit' in found.how ? 'cache.hits' : 'cache.misses')
    return this.#fromStored(found.whole, found.how)
  }

  /** §4.3.5: a stored GET answers HEAD. The response to a forwarded one refreshes or invalidates the stored one. */
  async #head(): Promise<IngressResponse> {
    const { store, meter, now, heuristic, sharesCookies } = this.#cache
    const request = this.request
    const stored = store.find(this.key, request.fields)
    if (stored && useOf(stored.freshness, request.fields, now()) === 'fresh') {
      meter.count('cache.hits')
      return this.#fromStored(stored, { hit: true })
    }
    if (wantsOnlyCached(request.fields)) return notCached()
    const requestedAt = now()
    const flight = store.beginAlone(this.key)
    const response = await this.#unlessLate(stored, this.#next)
    if (response === undefined) return this.#staleHead()
    const { fields, sizeBytes, status } = response
    // The stored response may have been purged meanwhile.
    if (
      stored?.status === 200 &&
      status === 200 &&
      !forbidsStoring(controlOf(fields)) &&
      store.find(this.key, request.fields)?.version === stored.version
    ) {
      if (sameRepresentation(stored.fields, stored.body.sizeBytes, fields, sizeBytes)) {
        const receivedAt = now()
        const confirmed = sharesCookies ? fields : fields.filter(field => !isCookie(field))
        const updated = { ...stored, fields: updatedFields(stored.fields, withDate(confirmed, receivedAt)) }
        const freshness = freshnessOf(updated, { requestedAt, receivedAt }, heuristic)
        const renewed = { ...updated, freshness, isPublic: isMarkedPublic(updated.fields, freshness) }
        if (renewed.isPublic || !hasCredentials(request.fields, stored.names)) flight.renew(renewed)
      } else store.invalidate(this.key)
    }
    return this.#withStatus(response, 'method')
  }

  #staleHead(): Answer {
    const stored = this.#cache.store.find(this.key, this.request.fields)
    return stored ? this.#fromStored(stored, { fwd: 'stale', fwdStatus: 504, stored: true }) : this.#head()
  }

  /** Forwards a request whose response is not stored. Cancels it and returns undefined if `stale` should be served. */
  async #unlessLate(stale: Stored | undefined, forward: Next): Promise<IngressResponse | undefined> {
    const { fallback } = this.#cache.coalescer
    const request = this.request
    const cancellation = cancellationOf(request)
    const canceller = new Canceller()
    if (stale === undefined || !fallback.replacesDelay(stale, request) || cancellation.reason !== undefined)
      return forward(this.#context)
    cancellation.watch({ cancelled: reason => canceller.cancel(reason!) })
    const answer = Promise.resolve(
      forward({ ...this.#context, request: withChanges(request, {}, canceller) }),
    )
    if ((await fallback.insteadOf(answer, this.key, request)) === undefined) return answer
    canceller.cancel(new Error('A stale response was served.'))
    discardLater(answer)
    return undefined
  }

  async #otherMethod(): Promise<IngressResponse> {
    const { origins, path } = this.#address
    const response = await this.#bypass('method', this.#nextStep)
    if (isSafe(this.request.method)) return response
    const { store, tell, now } = this.#cache
    const request = this.request
    const paths = invalidated(origins.split(' '), path, request, response)
    const keys = paths.flatMap(gone => [`${origins} ${gone}`, `${this.#otherOrigins()} ${gone}`])
    for (const key of keys) store.invalidate(key)
    if (keys.length === 0 || request.fromEdge) return response
    for (const key of keys) noteChange(this.#cache, key, now())
    tell(request.method === 'DELETE' ? 'removed' : 'changed', keys, request)
    return response
  }

  #bypass(fwd: Fwd, forward = this.#next): Answer {
    this.#cache.meter.count('cache.bypassed')
    return andThen(forward(this.#context), response => this.#withStatus(response, fwd))
  }

  #fromStored(stored: Readable, how: CacheOutcome): Answer {
    const { name, now } = this.#cache
    try {
      return responseFromStored(stored, this.request, { name, how, now: now() })
    } catch (error) {
      // Other threads have evicted it and reused its memory since the look-up.
      if (error instanceof BodyGoneFault) return this.answer()
      throw error
    }
  }

  #withStatus(response: IngressResponse, fwd: Fwd): IngressResponse {
    return withCacheStatus(response, this.#cache.name, fwd)
  }
}

interface CacheAddress {
  /** The origin as the client named it and as the edge names it, and the alias of the path, separated by spaces. */
  readonly origins: string
  readonly path: string
}

/**
 * An origin receives the host and scheme that the client used and may answer accordingly, so each combination has
 * its own entries. The path is not normalised: two spellings may be two resources.
 */
function addressOf(context: RequestContext, origin: Pick<Origin, 'name'>): CacheAddress {
  const { host, port } = required(context, 'authority')
  const scheme = context.request.secure ? 'https' : 'http'
  const usual = port === undefined || port === (context.request.secure ? 443 : 80)
  const alias = context.request.proxied?.alias ?? ''
  const origins = `${scheme}://${host}${usual ? '' : `:${port}`} ${origin.name} ${alias}`
  return { origins, path: pathOf(context.request.target) ?? '*' }
}

/** §5.2.1.7 */
function notCached(): IngressResponse {
  return errorPage({
    status: 504,
    title: 'No cached copy',
    what: 'The request allows only a cached response.',
    meaning: 'The edge has none that it may use for this request.',
    hint: 'Repeat the request without only-if-cached.',
  })
}

function discardLater(answer: Promise<IngressResponse>): void {
  answer.then(
    late => discard(late.body),
    () => {},
  )
}
