// Decides how a stored response may be used (RFC 9111 §4, RFC 5861).
//
// Results: 'fresh' (use it), 'stale' (use it and refresh in the background), 'validate' (ask the origin first). If the
// origin fails, a stale response may replace the error unless the origin forbids it. Request directives (§5.2.1) are
// honoured: they cost at most one request to the origin.

import { type Field, fieldLines } from '../semantics/message.ts'
import { deltaSeconds, parseDirectives } from './parse-cache-control.ts'
import { ageMs, type Freshness, freshForMs } from './response-age.ts'

export type Use = 'fresh' | 'stale' | 'validate'

export function useOf(freshness: Freshness, request: readonly Field[], now: number): Use {
  if (freshness.isChanged) return 'validate'
  const use = useByAge(freshness, request, now)
  return use === 'fresh' && freshness.isDoubted ? 'stale' : use
}

function useByAge(freshness: Freshness, request: readonly Field[], now: number): Use {
  const left = freshForMs(freshness, now)
  const requested = requestDirectives(request)
  if (requested.size === 0 && left > 0 && !freshness.directives.has('no-cache')) return 'fresh'
  if (freshness.directives.has('no-cache') || requested.has('no-cache')) return 'validate'
  const ageMaxS = deltaSeconds(requested.get('max-age'))
  if (ageMaxS !== undefined && ageMs(freshness, now) > ageMaxS * 1000) return 'validate'
  if (left > (deltaSeconds(requested.get('min-fresh')) ?? 0) * 1000) return 'fresh'
  if (requested.has('min-fresh') || forbidsStale(freshness)) return 'validate'
  if (-left < staleMs(freshness, 'stale-while-revalidate', 0)) return 'stale'
  // A visitor cannot unlock a copy that is kept only for outages.
  if (!requested.has('max-stale') || freshness.lifetimeMs === 0) return 'validate'
  // §5.2.1.2: without argument any staleness is accepted.
  const staleMaxS = deltaSeconds(requested.get('max-stale')) ?? Number.POSITIVE_INFINITY
  return -left <= staleMaxS * 1000 ? 'fresh' : 'validate'
}

/** `staleMaxMs`: maximum staleness if the origin does not state it (RFC 5861 §4). */
export function mayReplaceError(freshness: Freshness, staleMaxMs: number, now: number): boolean {
  if (freshness.directives.has('no-cache') || forbidsStale(freshness)) return false
  return -freshForMs(freshness, now) < staleMs(freshness, 'stale-if-error', staleMaxMs)
}

/**
 * Whether a response that may replace an error may also be served before an unhealthy origin has answered. One without
 * a lifetime may belong to a long poll. The edge adds `no-cache` to requests while it may have missed a purge.
 */
export function mayReplaceDelay({ lifetimeMs, directives }: Freshness, request: readonly Field[]): boolean {
  return (lifetimeMs > 0 || directives.has('stale-if-error')) && !requestDirectives(request).has('no-cache')
}

/** §5.2.1.7 */
export function wantsOnlyCached(request: readonly Field[]): boolean {
  return requestDirectives(request).has('only-if-cached')
}

/**
 * §4.2.4. Strictly, `s-maxage` implies `proxy-revalidate`; but an origin that also sends `stale-while-revalidate` or
 * `stale-if-error` means both.
 */
function forbidsStale({ directives, isDoubted }: Freshness): boolean {
  if (isDoubted || directives.has('must-revalidate') || directives.has('proxy-revalidate')) return true
  const allowed = directives.has('stale-while-revalidate') || directives.has('stale-if-error')
  return directives.has('s-maxage') && !allowed
}

function staleMs({ directives }: Freshness, name: string, otherwiseMs: number): number {
  if (!directives.has(name)) return otherwiseMs
  return (deltaSeconds(directives.get(name)) ?? 0) * 1000
}

function requestDirectives(request: readonly Field[]): ReadonlyMap<string, string | undefined> {
  const lines = fieldLines(request, 'cache-control')
  // §5.4: Pragma is the HTTP/1.0 equivalent.
  return parseDirectives(lines.length === 0 ? fieldLines(request, 'pragma') : lines)
}
