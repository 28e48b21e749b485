// Caches complete responses for the current second, so that a hot request takes one look-up instead of the whole
// pipeline.
//
// The key contains every part of the request that the pipeline reads. Entries are dropped when the second changes,
// because the Date field changes too, and the root of the site is compared each time; so no invalidation is needed.
// Only responses that the pipeline gave without waiting are cached. Measured: 0.6 µs instead of 8.8 µs per request
// (`npm run bench -- ingress`). Of a function's response only the header is cached: each request calls the function
// (repeated-function-call.ts). Small responses from the cache of an origin are repeated to most visitors
// (repeated-origin-response.ts), until a request may have changed something at the origin.

import type { Meter } from '../../base/meter.ts'
import { isSafe } from '../cache/invalidation.ts'
import type { Sites } from '../dependencies.ts'
import type { FunctionCall, IngressStep } from '../request-context.ts'
import type { Answer, IngressRequest } from '../semantics/message.ts'
import { resolveHost } from '../sites/host-names.ts'
import { isInLoop } from './functions.ts'
import { callAgain, recentTargets } from './repeated-function-call.ts'
import { mayRepeat } from './repeated-origin-response.ts'
import { ResponsesOfSecond, type SiteVersion } from './responses-of-second.ts'

/** Browsers need about a hundred characters beside the URL. */
const keyCharactersMax = 1024

/** Without `sites`, every host is the same one. */
export function oneSecondCache(meter: Meter, sites?: Sites, suffixes: readonly string[] = []): IngressStep {
  const siteAt = (host: string): SiteVersion | undefined => {
    if (sites === undefined) return onlySite
    const place = resolveHost(host, suffixes, one => sites.labelOfDomain?.(one))
    const found = place.kind === 'site' ? sites.find(place.label) : 'unknown'
    if (place.kind !== 'site' || typeof found === 'string') return undefined
    return { label: place.label, root: found.root, sequence: found.sequence }
  }
  const responses = new ResponsesOfSecond(siteAt)
  const noteTarget = recentTargets()
  return (context, next) => {
    const { request } = context
    const key = requestKey(request)
    if (key === undefined)
      return isSafe(request.method)
        ? next(context)
        : followedBy(next(context), () => responses.removeShared())
    const kept = responses.find(key, request.receivedAt)
    if (kept !== undefined) {
      const { call, response } = kept
      if (!isSame(kept.site, siteAt(kept.host))) responses.delete(key)
      else if (response.sharedUntil !== undefined) {
        if (!mayRepeat(response, request)) return next(context)
        meter.count('cache.hits')
        return response
      } else if (call === undefined) return response
      else return isInLoop(request) ? next(context) : callAgain(context, call, response, next)
    }
    // Many URLs of functions are asked for once only.
    const isRepeated = noteTarget(request.target)
    let call: FunctionCall | undefined
    const answer = next(isRepeated ? { ...context, onCall: made => void (call = made) } : context)
    if (!(answer instanceof Promise)) responses.store(key, request, answer)
    else if (isRepeated)
      answer.then(response => responses.storeLate(key, request, response, call)).catch(() => {})
    return answer
  }
}

const onlySite: SiteVersion = { label: '', root: '', sequence: 0 }

/** Also if the answer never comes: the origin may have received the request. */
function followedBy(answer: Answer, action: () => void): Answer {
  action()
  if (answer instanceof Promise) answer.then(action, action)
  return answer
}

function isSame(before: SiteVersion, now: SiteVersion | undefined): boolean {
  return before.root === now?.root && before.sequence === now.sequence && before.label === now.label
}

/**
 * Everything that the pipeline reads, as it was sent; undefined for requests that always take the pipeline. Requests
 * answered with 200 have no space before the line break, so two different requests never have the same key.
 * native/request-key.h reads the same parts.
 */
export function requestKey({
  method,
  target,
  secure,
  fields,
  isForFiles,
}: IngressRequest): string | undefined {
  // A visitor would get the file in place of what the function answers.
  if (isForFiles) return undefined
  if ((method !== 'GET' && method !== 'HEAD') || target[0] !== '/') return undefined
  let [host, codings, tag]: (string | undefined)[] = []
  for (const [name, value] of fields) {
    const key = fieldLengths.has(name.length) ? name.toLowerCase() : ''
    if (uncachedFields.has(key)) return undefined
    if (key === 'host') {
      if (host !== undefined) return undefined
      host = value
    } else if (key === 'accept-encoding') {
      if (codings !== undefined) return undefined
      codings = value
    } else if (key === 'if-none-match') {
      if (tag !== undefined || !oneTag.test(value)) return undefined
      tag = value
    }
  }
  if (host === undefined) return undefined
  const key = `${method} ${secure ? 'https' : 'http'} ${host} ${target}\n${codings ?? '\n'}\n${tag ?? ''}`
  return key.length > keyCharactersMax ? undefined : key
}

/** Requests with these fields are rare and vary too much to be cached. */
const uncachedFields = new Set(['range', 'if-range', 'if-match', 'transfer-encoding', 'content-length'])
const fieldLengths = new Set(
  [...uncachedFields, 'host', 'accept-encoding', 'if-none-match'].map(({ length }) => length),
)

/** With several tags or '*', the tag in the response would depend on the variants that exist. */
const oneTag = /^(?:W\/)?"[^",]*"$/
