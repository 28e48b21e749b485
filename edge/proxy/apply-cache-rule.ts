// Applies a cache rule of `_proxy.json` to a request, and the rule's lifetime to the response.
//
// What a rule leaves out of the key is also removed from the request, so the origin cannot answer by it. The lifetime
// applies only to requests without credentials whose remaining cookies are all in the key. Any other response may be
// personal.

import { controlOf } from '../cache/cdn-cache-control.ts'
import { anonymousMark, fieldKindOf, variantField } from '../cache/credentials.ts'
import { forbidsStoring, isCookie } from '../cache/storable.ts'
import type { IngressStep } from '../request-context.ts'
import { type Field, fieldLines, type IngressRequest, isNamed } from '../semantics/message.ts'
import { decodeOctets } from '../semantics/request-target.ts'
import type { CacheRule } from '../sites/proxy-file.ts'

/** A request goes to an origin with these changes. */
export type OriginChanges = Required<Pick<IngressRequest, 'target' | 'fields' | 'proxied'>>

export function applyCacheRule(rule: CacheRule, { target, fields, proxied }: OriginChanges): OriginChanges {
  const cookies = fieldLines(fields, 'cookie')
    .flatMap(line => line.split(';'))
    .map(cookie => cookie.trim())
    .filter(cookie => cookie !== '')
  if (rule.bypass || cookies.some(cookie => isListed(cookie, rule.bypassCookies)))
    return { target, fields, proxied: { ...proxied, bypassesCache: true } }
  const keyed = cookies.filter(cookie => isListed(cookie, rule.keyCookies))
  const kept = cookies.filter(cookie => keyed.includes(cookie) || !isListed(cookie, rule.ignoreCookies))
  const kinds = fields.map(([name]) => fieldKindOf(name))
  // With a lifetime, the owner vouches for the application's own fields.
  const hasKey = kinds.includes('secret') || (kinds.includes('custom') && rule.lifetime === undefined)
  const isAnonymous = kept.length === keyed.length && !hasKey
  const lifetimeS = isAnonymous ? rule.lifetime : undefined
  const replaced = ['cookie', variantField, ...(rule.ignoreReloads ? ['cache-control', 'pragma'] : [])]
  const sent = fields.filter(([name]) => !replaced.includes(name.toLowerCase()))
  if (kept.length > 0) sent.push(['Cookie', kept.join('; ')])
  const variant = isAnonymous ? `${anonymousMark};${lifetimeS}` : 'known'
  if (rule.lifetime !== undefined || rule.keyCookies.length > 0)
    sent.push([variantField, encodeURIComponent(`${variant};${keyed.join(';')}`)])
  const publicTarget = withKeptQuery(proxied.publicTarget, rule)
  const dropped = parametersOf(proxied.publicTarget).filter(parameter => !isKept(parameter, rule))
  return {
    // Parameters that the rule of `_redirects` adds stay.
    target: withParameters(target, parameter => !dropped.includes(parameter)),
    fields: sent,
    proxied: {
      publicTarget,
      alias: proxied.alias,
      lifetimeS,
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

/** Writes the lifetime as CDN-Cache-Control, so that browsers still follow the origin's Cache-Control. */
export function overrideLifetime(): IngressStep {
  return (context, next) => {
    const lifetimeS = context.request.proxied?.lifetimeS
    if (lifetimeS === undefined) return next(context)
    return Promise.resolve(next(context)).then(response => {
      const { status, fields } = response
      if (!lastingStatuses.has(status) || fields.some(isCookie) || forbidsStoring(controlOf(fields)))
        return response
      const lifetime: Field = ['CDN-Cache-Control', `max-age=${lifetimeS}`]
      return {
        ...response,
        fields: [...fields.filter(([name]) => !isNamed(name, 'cdn-cache-control')), lifetime],
      }
    })
  }
}
