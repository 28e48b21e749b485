// Decides whether a shared cache may store a response (RFC 9111 §3).
//
// Personal responses are not stored: those that set a cookie, unless the operator allows it, and those to a request
// with a cookie unless the origin states a lifetime. The RFC allows more (§7.3), but origins that send no Cache-Control
// rarely mean everybody.
//
// Only useful responses are stored: those that are fresh for some time, have a validator, or may be served stale. A
// response without any caching information is not stored.

import { type Field, fieldLines, hasField } from '../semantics/message.ts'
import type { Control } from './cdn-cache-control.ts'
import { varyNames } from './match-vary.ts'
import { parseDirectives } from './parse-cache-control.ts'
import type { Freshness } from './response-age.ts'

/** Statuses whose caching rules are implemented (§3, `must-understand`). */
const understood = new Set([
  200, 203, 204, 300, 301, 302, 303, 307, 308, 400, 401, 403, 404, 405, 410, 414, 421, 451, 500, 501, 502,
  503, 504,
])

interface Exchange {
  readonly request: { readonly method: string; readonly fields: readonly Field[] }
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

export function storable({ request, response, freshness, sharesCookies }: Exchange): boolean {
  const { directives } = freshness
  const { status, fields } = response
  // Partial responses are not stored; ranges are cut from complete ones.
  if (request.method !== 'GET' || status < 200 || status === 206 || status === 304) return false
  if (parseDirectives(fieldLines(request.fields, 'cache-control')).has('no-store')) return false
  if (directives.has('must-understand') && !understood.has(status)) return false
  if (forbidsStoring(freshness) || varyNames(fields) === '*') return false
  if (fieldLines(request.fields, 'authorization').length > 0 && !allowsAuthorized(freshness)) return false
  const mayBePersonal = !hasStatedLifetime(freshness)
  if (fields.some(isCookie) && (mayBePersonal || !sharesCookies)) return false
  if (hasCredentials(request.fields) && mayBePersonal) return false
  return isUseful(new Set(fields.map(([name]) => name.toLowerCase())), freshness)
}

/** §3.5: responses to requests with credentials are private unless the origin says otherwise. */
function allowsAuthorized({ directives }: Freshness): boolean {
  return ['public', 's-maxage', 'must-revalidate'].some(name => directives.has(name))
}

export function isCookie([name]: Field): boolean {
  return /^set-cookie2?$/i.test(name)
}

/** Whether the request identifies its user, so that the response may be personal. */
export function hasCredentials(fields: readonly Field[]): boolean {
  return hasField(fields, 'cookie') || hasField(fields, 'authorization')
}

/** Whether the origin states that shared caches may use the response for some time. */
export function hasStatedLifetime({ explicit, lifetimeMs }: Freshness): boolean {
  return explicit && lifetimeMs > 0
}

function isUseful(present: ReadonlySet<string>, freshness: Freshness): boolean {
  const { directives, lifetimeMs, explicit, allowsHeuristic } = freshness
  if ((present.has('etag') || present.has('last-modified')) && (explicit || allowsHeuristic)) return true
  if (directives.has('no-cache')) return false
  return lifetimeMs > 0 || directives.has('stale-while-revalidate') || directives.has('stale-if-error')
}
