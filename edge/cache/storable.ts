// Decides whether a shared cache may store a response (RFC 9111 §3).
//
// The edge cannot know how an origin recognises its users. So it stores only what a stranger has got, or what the
// origin calls public. It serves that without asking only if the origin or the owner has offered it for such use. The
// RFC allows more (§4.2.2, §7.3).

import { type Field, fieldLines, hasField, type IngressRequest } from '../semantics/message.ts'
import { assetKindOf } from './asset-types.ts'
import type { Control } from './cdn-cache-control.ts'
import { hasCredentials, isMarkedPublic } from './credentials.ts'
import { varyNames } from './match-vary.ts'
import { parseDirectives, secondsOf } from './parse-cache-control.ts'
import type { Freshness } from './response-age.ts'

/** Statuses whose caching rules are implemented (§3, `must-understand`). */
const understood = new Set([
  200, 203, 204, 300, 301, 302, 303, 307, 308, 400, 401, 403, 404, 405, 410, 414, 421, 451, 500, 501, 502,
  503, 504,
])

interface Exchange {
  readonly request: Pick<IngressRequest, 'method' | 'target' | 'fields' | 'proxied'>
  readonly response: { readonly status: number; readonly fields: readonly Field[] }
  readonly freshness: Freshness
  /** Whether responses that set a cookie may be stored if the origin states their lifetime. */
  readonly sharesCookies: boolean
}

/** Whether the origin forbids shared caches to store the response. Most personal responses say so. */
export function forbidsStoring({ directives }: Control): boolean {
  // §5.2.2.3: `must-understand` overrides `no-store` for caches that understand the status.
  return directives.has('private') || (directives.has('no-store') && !directives.has('must-understand'))
}

function isForbidden({ request, response: { status, fields }, freshness }: Exchange): boolean {
  // Partial responses are not stored; ranges are cut from complete ones.
  if (request.method !== 'GET' || status < 200 || status === 206 || status === 304) return true
  if (parseDirectives(fieldLines(request.fields, 'cache-control')).has('no-store')) return true
  if (freshness.directives.has('must-understand') && !understood.has(status)) return true
  if (forbidsStoring(freshness) || varyNames(fields) === '*') return true
  return hasField(request.fields, 'authorization') && !isMarkedPublic(fields, freshness)
}

const isKnown = ({ request, response }: Exchange): boolean =>
  hasCredentials(request.fields, [varyNames(response.fields)].flat())

export function storable(exchange: Exchange): boolean {
  const { request, response, freshness, sharesCookies } = exchange
  const { status, fields } = response
  if (isForbidden(exchange)) return false
  if (!hasStatedLifetime(freshness))
    return isOffered({ status, fields, freshness }, request) && !fields.some(isCookie) && !isKnown(exchange)
  return (
    (sharesCookies || !fields.some(isCookie)) && (isMarkedPublic(fields, freshness) || !isKnown(exchange))
  )
}

/**
 * Whether a stranger has got a file that can be kept for revalidation. Frameworks give every page and all data an ETag,
 * but no Last-Modified. A date alone would not do: an origin also confirms it for any older file.
 */
export function isTaggedFile(exchange: Exchange): boolean {
  const { status, fields } = exchange.response
  if (status !== 200 || !hasField(fields, 'etag') || fields.some(isCookie)) return false
  const isFile = hasField(fields, 'last-modified') || assetKindOf(fields, exchange.request.target) !== false
  return isFile && !isForbidden(exchange) && !isKnown(exchange)
}

/** Whether the response has a lifetime, or the origin or a cache rule lets the edge serve it stale. */
export function isOffered(
  { status, fields, freshness }: Exchange['response'] & Pick<Exchange, 'freshness'>,
  { proxied }: Pick<IngressRequest, 'proxied'>,
): boolean {
  const { directives, lifetimeMs } = freshness
  if (directives.has('no-cache')) return false
  if (lifetimeMs > 0 || staleDirectives.some(name => secondsOf(directives, name))) return true
  // Without a validator, the response probably belongs to a long poll or an action.
  const isPage = status === 200 && (hasField(fields, 'etag') || hasField(fields, 'last-modified'))
  return isPage && Boolean(proxied?.staleOnErrorMs)
}

const staleDirectives = ['stale-while-revalidate', 'stale-if-error']

export function isCookie([name]: Field): boolean {
  return /^set-cookie2?$/i.test(name)
}

/** Whether the origin or a cache rule states that shared caches may use the response for some time without asking. */
export function hasStatedLifetime({ explicit, lifetimeMs, directives }: Freshness): boolean {
  return explicit && lifetimeMs > 0 && !directives.has('no-cache')
}
