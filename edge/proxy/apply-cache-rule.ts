// Applies a cache rule of `_proxy.json` to a request, and the rule's lifetime to the response.
//
// What a rule leaves out of the key is also removed from the request, so the origin cannot answer by it. The lifetime
// applies only to requests whose credentials are all in the key. Any other response may be personal.

import { controlOf } from '../cache/cdn-cache-control.ts'
import {
  anonymousMark,
  cookiesIn,
  fieldKindOf,
  isAnalyticsCookie,
  variantField,
} from '../cache/credentials.ts'
import { freshnessOf, noHeuristic } from '../cache/response-age.ts'
import { forbidsStoring, isCookie } from '../cache/storable.ts'
import type { IngressStep } from '../request-context.ts'
import {
  type Field,
  fieldLines,
  type IngressRequest,
  type IngressResponse,
  isNamed,
} from '../semantics/message.ts'
import { decodeOctets } from '../semantics/request-target.ts'
import type { CacheRule } from '../sites/proxy-file.ts'

/** A request goes to an origin with these changes. */
export type OriginChanges = Required<Pick<IngressRequest, 'target' | 'fields' | 'proxied'>>

/** `isFromEdge`: the other edge has applied `ignoreReloads`, so Cache-Control is its own. */
export function applyCacheRule(
  rule: CacheRule,
  { target, fields, proxied }: OriginChanges,
  isFromEdge = false,
): OriginChanges {
  const cookies = fieldLines(fields, 'cookie').flatMap(cookiesIn)
  if (rule.bypass || cookies.some(cookie => isListed(cookie, rule.bypassCookies)))
    return { target, fields, proxied: { ...proxied, bypassesCache: true } }
  const keyed = cookies.filter(cookie => isListed(cookie, rule.keyCookies))
  const kept = cookies.filter(cookie => keyed.includes(cookie) || !isListed(cookie, rule.ignoreCookies))
  const isAnonymous =
    kept.every(cookie => keyed.includes(cookie) || isAnalyticsCookie(cookie)) &&
    fields.every(([name]) => fieldKindOf(name) === 'plain' || isNamed(name, 'cookie'))
  const lifetimeS = rule.lifetime ?? rule.defaultLifetime
  const fieldsFor = (sentCookies: readonly string[], variant: string): Field[] => {
    const own: Field[] = sentCookies.length > 0 ? [['Cookie', sentCookies.join('; ')]] : []
    if (lifetimeS !== undefined || rule.keyCookies.length > 0)
      own.push([variantField, encodeURIComponent(`${variant};${keyed.join(';')}`)])
    return own
  }
  const anonymous = `${anonymousMark};${lifetimeS}`
  const reloads = rule.ignoreReloads && !isFromEdge ? ['cache-control', 'pragma'] : []
  const replaced = ['cookie', variantField, ...reloads]
  const sent = fields.filter(([name]) => !replaced.includes(name.toLowerCase()))
  sent.push(...fieldsFor(kept, isAnonymous ? anonymous : 'known'))
  const publicTarget = withKeptQuery(proxied.publicTarget, rule)
  const dropped = parametersOf(proxied.publicTarget).filter(parameter => !isKept(parameter, rule))
  return {
    // Parameters that the rule of `_redirects` adds stay.
    target: withParameters(target, parameter => !dropped.includes(parameter)),
    fields: sent,
    proxied: {
      publicTarget,
      alias: proxied.alias,
      lifetimeS: isAnonymous ? lifetimeS : undefined,
      isDefaultLifetime: rule.lifetime === undefined,
      ...(!isAnonymous && { forStrangers: { fields: fieldsFor(keyed, anonymous), lifetimeS } }),
      staleOnErrorMs: rule.staleOnError === undefined ? undefined : 1000 * rule.staleOnError,
    },
  }
}

/** `pair` is "name=value". */
function isListed(pair: string, names: readonly string[]): boolean {
  const name = pair.split('=', 1)[0]!.trimEnd()
  return names.some(one => (one.endsWith('*') ? name.startsWith(one.slice(0, -1)) : name === one))
}

function isKept(parameter: string, { keyQuery, ignoreQuery }: CacheRule): boolean {
  const pair = decodeOctets(parameter)
  return keyQuery === undefined ? !isListed(pair, ignoreQuery) : isListed(pair, keyQuery)
}

function withKeptQuery(target: string, rule: CacheRule): string {
  return withParameters(target, parameter => isKept(parameter, rule))
}

function parametersOf(target: string): string[] {
  const mark = target.indexOf('?')
  return mark === -1 ? [] : target.slice(mark + 1).split('&')
}

function withParameters(target: string, isWanted: (parameter: string) => boolean): string {
  const all = parametersOf(target)
  const kept = all.filter(isWanted)
  if (kept.length === all.length) return target
  const path = target.slice(0, target.indexOf('?'))
  return kept.length === 0 ? path : `${path}?${kept.join('&')}`
}

/** Errors and temporary redirects keep the lifetime that the origin gives them. */
const lastingStatuses = new Set([200, 203, 204, 206, 301, 304, 308])

export function overrideLifetime(): IngressStep {
  return (context, next) => {
    const { proxied } = context.request
    if (proxied?.lifetimeS === undefined) return next(context)
    return Promise.resolve(next(context)).then(response => withRuleLifetime(proxied, response))
  }
}

/** Writes the lifetime as CDN-Cache-Control, so that browsers still follow the origin's Cache-Control. */
export function withRuleLifetime(
  proxied: IngressRequest['proxied'],
  response: IngressResponse,
): IngressResponse {
  const { status, fields } = response
  if (proxied?.lifetimeS === undefined || !lastingStatuses.has(status)) return response
  if (fields.some(isCookie) || forbidsStoring(controlOf(fields))) return response
  if (proxied.isDefaultLifetime) {
    const { explicit, directives } = freshnessOf(response, { requestedAt: 0, receivedAt: 0 }, noHeuristic)
    // A 304 may leave out what the stored response says.
    if (explicit || directives.has('no-cache') || status === 304) return response
  }
  const lifetime: Field = ['CDN-Cache-Control', `max-age=${proxied.lifetimeS}`]
  return {
    ...response,
    fields: [...fields.filter(([name]) => !isNamed(name, 'cdn-cache-control')), lifetime],
  }
}
