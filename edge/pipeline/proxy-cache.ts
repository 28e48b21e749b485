// The shared cache of a reverse proxy: decides which requests are answered from the store and which are forwarded.
//
// Implements RFC 9111, stale responses (RFC 5861), CDN-Cache-Control (RFC 9213) and Cache-Status (RFC 9211). The rules
// are pure functions in `edge/cache/`; this step applies them in order. The next step contacts the origin, with the
// conditions of the cache instead of the client's.

import { fileBytesMin } from '../cache/body-on-disk.ts'
import { useOf, wantsOnlyCached } from '../cache/fresh-or-stale.ts'
import { invalidated, isSafe } from '../cache/invalidation.ts'
import { wholeBytesOf } from '../cache/partial-responses.ts'
import {
  type CoalescerOptions,
  createCoalescer,
  type FetchFromOrigin,
  isError,
  type RequestCoalescer,
} from '../cache/request-coalescing.ts'
import { freshnessOf } from '../cache/response-age.ts'
import {
  type CacheOutcome,
  cacheStatus,
  type Readable,
  responseFromStored,
  withCacheStatus,
} from '../cache/response-from-cache.ts'
import { requiresOrigin, sameRepresentation, updatedFields, withDate } from '../cache/revalidation.ts'
import { SlicedFile } from '../cache/sliced-file.ts'
import { isCookie } from '../cache/storable.ts'
import { errorPage } from '../error-page.ts'
import { announcesContent, loops, type Origin, pathOf } from '../proxy/origin-messages.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { discard } from '../semantics/body.ts'
import {
  type Answer,
  hasField,
  type IngressRequest,
  type IngressResponse,
  withChanges,
} from '../semantics/message.ts'

export interface CacheOptions extends CoalescerOptions {
  readonly origin: Pick<Origin, 'name'>
  /** Name of this cache in Cache-Status: a token. */
  readonly name: string
  /** Larger resources are stored in slices of this size for range requests. */
  readonly sliceBytes: number
  /** Receives errors of background fetches that are no Faults. */
  readonly onBug: (error: unknown) => void
}

type Next = (context: RequestContext) => Answer

interface CacheState extends CacheOptions {
  readonly coalescer: RequestCoalescer
}

export function proxyCache(options: CacheOptions, coalescer = createCoalescer(options)): IngressStep {
  const state = { ...options, coalescer }
  return (context, next) => {
    const { method, fields, proxied } = context.request
    const { origins, path } = addressOf(context, options.origin)
    if (method !== 'GET' && method !== 'HEAD') return forwardUnsafe(state, context, next, { origins, path })
    const key = `${origins} ${path}`
    // The body of such a GET may change the response but is not part of the key. Requests in a loop are not cached
    // either.
    const odd = hasField(fields, 'upgrade') || announcesContent(context.request) === true
    if (odd || proxied?.bypassesCache || loops(fields, options.name) || requiresOrigin(fields))
      return bypass(state, context, next, 'bypass')
    return method === 'GET' ? get(state, context, next, key) : head(state, context, next, key)
  }
}

/** One GET request on its way through the cache. */
interface Lookup {
  readonly key: string
  readonly context: RequestContext
  readonly next: Next
  readonly fetchOrigin: FetchFromOrigin
  /** A stored response needs validation. */
  readonly isStale: boolean
}

function get(state: CacheState, context: RequestContext, next: Next, key: string): Answer {
  const { store, coalescer, meter, now, onBug } = state
  const { request } = context
  const stored = store.find(key, request.fields)
  const use = stored && useOf(stored.freshness, request.fields, now())
  const fetchOrigin: FetchFromOrigin = (changes, isShared = false) =>
    Promise.resolve(next({ ...context, request: withChanges(request, changes), isShared }))
  if (use === 'fresh' || use === 'stale') {
    meter.count('cache.hits')
    if (use === 'stale') void coalescer.refresh(key, request, fetchOrigin).catch(onBug)
    return fromStored(state, stored!, request, { hit: true })
  }
  if (wantsOnlyCached(request.fields)) return notCached()
  const lookup = { key, context, next, fetchOrigin, isStale: stored !== undefined }
  // A range of a large file must not wait for all bytes before it, if the file has changed.
  if (hasField(request.fields, 'range') && (stored?.body.sizeBytes ?? fileBytesMin) >= fileBytesMin)
    return getPart(state, lookup)
  if (stored !== undefined || !SlicedFile.isKnown(store, key, request)) return fetchWhole(state, lookup)
  return fromSlices(state, new SlicedFile(state, key, request, fetchOrigin), request).then(
    response => response ?? fetchWhole(state, lookup),
  )
}

function fetchWhole(state: CacheState, { key, context, next, fetchOrigin, isStale }: Lookup): Answer {
  const { store, coalescer, meter } = state
  const { request } = context
  const isAlone = !isStale && coalescer.isUnshared(key, request.fields)
  if (isAlone && isConditional(request)) return bypass(state, context, next, 'bypass')
  meter.count('cache.misses')
  const fwd = isStale ? 'stale' : store.has(key) ? 'vary-miss' : 'uri-miss'
  return (isAlone ? coalescer.fetchAlone : coalescer.fetch)(key, request, fetchOrigin).then(outcome => {
    if (outcome.kind === 'passed')
      return withStatus(state, outcome.response, { fwd, fwdStatus: outcome.response.status })
    const { status: fwdStatus, collapsed = false } = outcome
    const answer = fromStored(state, outcome.stored, request, { fwd, fwdStatus, stored: true, collapsed })
    return { ...answer, fields: [...answer.fields, ...outcome.cookies] }
  })
}

/** A range that no slice answers at once is forwarded as it is. Its response says what is worth fetching. */
async function getPart(state: CacheState, lookup: Lookup): Promise<IngressResponse> {
  const { coalescer, now, onBug } = state
  const { key, context, next, fetchOrigin } = lookup
  const { request } = context
  const file = new SlicedFile(state, key, request, fetchOrigin)
  const sliced = await fromSlices(state, file, request)
  if (sliced !== undefined) return sliced
  const requestedAt = now()
  const isShared = !coalescer.isUnshared(key, request.fields)
  const response = await bypass(state, { ...context, isShared }, next, 'partial')
  if (lookup.isStale && isError(response.status)) {
    discard(response.body)
    return fetchWhole(state, lookup)
  }
  const bytes = wholeBytesOf({ request, response, times: { requestedAt, receivedAt: now() } }, state)
  if (bytes === undefined) return response
  const continued = file.continue(response)
  if (continued === undefined) void coalescer.complete(key, request, bytes, fetchOrigin).catch(onBug)
  return continued ?? response
}

async function fromSlices(
  state: CacheState,
  file: SlicedFile,
  request: IngressRequest,
): Promise<IngressResponse | undefined> {
  const found = await file.open()
  if (found === undefined) return undefined
  state.meter.count('hit' in found.how ? 'cache.hits' : 'cache.misses')
  return fromStored(state, found.whole, request, found.how)
}

/**
 * §4.3.5: HEAD is answered from a stored GET. If it is forwarded, its response refreshes or invalidates the stored
 * one.
 */
async function head(
  state: CacheState,
  context: RequestContext,
  next: Next,
  key: string,
): Promise<IngressResponse> {
  const { store, coalescer, meter, now, heuristic, sharesCookies } = state
  const { request } = context
  const stored = store.find(key, request.fields)
  if (stored && useOf(stored.freshness, request.fields, now()) === 'fresh') {
    meter.count('cache.hits')
    return fromStored(state, stored, request, { hit: true })
  }
  if (wantsOnlyCached(request.fields)) return notCached()
  const requestedAt = now()
  const response = await next(context)
  const { fields, sizeBytes, status } = response
  // The stored response may have been purged meanwhile.
  if (stored?.status === 200 && status === 200 && store.find(key, request.fields) === stored) {
    if (sameRepresentation(stored.fields, stored.body.sizeBytes, fields, sizeBytes)) {
      const receivedAt = now()
      const confirmed = sharesCookies ? fields : fields.filter(field => !isCookie(field))
      const updated = { ...stored, fields: updatedFields(stored.fields, withDate(confirmed, receivedAt)) }
      const freshness = freshnessOf(updated, { requestedAt, receivedAt }, heuristic)
      store.put(key, { ...updated, freshness })
    } else coalescer.invalidate(key)
  }
  return withStatus(state, response, { fwd: 'method', fwdStatus: status })
}

async function forwardUnsafe(
  state: CacheState,
  context: RequestContext,
  next: Next,
  { origins, path }: CacheAddress,
): Promise<IngressResponse> {
  const response = await bypass(state, context, next, 'method')
  if (isSafe(context.request.method)) return response
  for (const gone of invalidated(origins.split(' '), path, response))
    state.coalescer.invalidate(`${origins} ${gone}`)
  return response
}

async function bypass(
  state: CacheState,
  context: RequestContext,
  next: Next,
  fwd: Fwd,
): Promise<IngressResponse> {
  state.meter.count('cache.bypassed')
  const response = await next(context)
  return withStatus(state, response, { fwd, fwdStatus: response.status })
}

function fromStored(
  { name, now }: CacheState,
  stored: Readable,
  request: IngressRequest,
  how: CacheOutcome,
): IngressResponse {
  return responseFromStored(stored, request, { name, how, now: now() })
}

function withStatus({ name }: CacheState, response: IngressResponse, how: CacheOutcome): IngressResponse {
  return { ...response, fields: withCacheStatus(response.fields, cacheStatus(name, how)) }
}

type Fwd = Extract<CacheOutcome, { fwd: string }>['fwd']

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

function isConditional(request: IngressRequest): boolean {
  return hasField(request.fields, 'if-none-match') || hasField(request.fields, 'if-modified-since')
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
