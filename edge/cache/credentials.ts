// Tells the requests of strangers from those of known users, whose responses may be personal (RFC 9111 §3.5).
//
// The RFC names only Authorization. But an origin may know its users by any cookie or field, and a web server's blanket
// `max-age` covers their pages too. So everything is a credential, except what is listed here.

import { standInAddress } from '../../base/pages/own-requests.ts'
import { isReplaced, spelling } from '../proxy/origin-messages.ts'
import { memoized } from '../semantics/memoized.ts'
import {
  type Field,
  fieldLines,
  fieldValue,
  type IngressRequest,
  isNamed,
  withChanges,
} from '../semantics/message.ts'
import { parseDirectives } from './parse-cache-control.ts'
import type { Freshness } from './response-age.ts'

/** The edge adds this field to a request whose cache rule separates visitors. The origin never gets it. */
export const variantField = 'inxt-variant'
/** Begins the value of that field if the rule accounts for everything by which the request could name a user. */
export const anonymousMark = 'anonymous'

const impersonalFields = [
  // HTTP itself
  'accept(-(charset|encoding|language))?|cache-control|pragma|(proxy-)?connection|keep-alive|te|upgrade',
  'range|if-(match|none-match|modified-since|unmodified-since|range)|content-(length|type)|priority',
  'user-agent|from|referer|origin|via|cdn-loop|alt-used|early-data|available-dictionary|dictionary-id',
  // Browsers and media players
  'sec-(fetch-.+|ch-.+|gpc|purpose|speculation-tags)|dnt|upgrade-insecure-requests|(x-)?purpose|x-moz',
  'save-data|device-memory|downlink|ect|rtt|dpr|(viewport-)?width|service-worker(-navigation-preload)?',
  'x-requested-with|x-playback-session-id|icy-metadata',
  // Tracing, which includes the numbering of requests by the public test suite for caches
  'traceparent|tracestate|baggage|sentry-trace|x-(b3|datadog)-.+|x-amzn-trace-id|x-cloud-trace-context',
  'x-request-(id|start)|x-correlation-id|test-(id|name)|req-num|(x-)?inxt-.+',
]
const impersonalName = new RegExp(`^(${impersonalFields.join('|')})$`)
const secretName = /auth|token|key|session|secret|password|jwt|credential|signature/

/** Only `custom` fields may become part of a cache key by Vary, because keys are saved on the disk. */
export const fieldKindOf = memoized((name): 'cookie' | 'secret' | 'custom' | 'plain' => {
  const spelt = spelling(name)
  if (spelt === 'cookie') return 'cookie'
  if (isReplaced(name) || impersonalName.test(spelt)) return 'plain'
  return secretName.test(spelt) ? 'secret' : 'custom'
})

/** Cookies of Google Analytics and Ads, Meta, Matomo, Hotjar, Clarity, Bing, HubSpot and Sourcebuster. */
const analyticsNames =
  '_ga(_\\w+)?|_gid|_ga[ct](_[\\w-]+)?|_gcl_\\w+|__utm[abctvz]|_fb[cp]|_pk_(id|ses|ref)[.\\w]+|_hj\\w+|_cl[cs]k|' +
  '_uet[sv]id|__hs(tc|sc|src)|hubspotutk|sbjs_\\w+'
/** Some servers also begin a further cookie at a space or a comma. */
const analyticsCookie = new RegExp(`^(${analyticsNames})=[^\\s,]*$`)

/** Takes "name=value". */
export const isAnalyticsCookie = (cookie: string): boolean => analyticsCookie.test(cookie)

/** Returns the cookies of a Cookie field, each as "name=value". */
export const cookiesIn = (line: string): string[] =>
  line
    .split(';')
    .map(cookie => cookie.trim())
    .filter(cookie => cookie !== '')

/** Whether the request may identify its user. `varied` are the fields that are part of the cache key. */
export function hasCredentials(fields: readonly Field[], varied: readonly string[] = []): boolean {
  for (const [name, value] of fields) {
    const kind = fieldKindOf(name)
    if (kind === 'plain' || value === '' || (kind === 'custom' && varied.includes(name.toLowerCase())))
      continue
    if (kind === 'cookie' && cookiesIn(value).every(isAnalyticsCookie)) continue
    return !fieldValue(fields, variantField)?.startsWith(anonymousMark)
  }
  return false
}

export interface Credential {
  readonly kind: 'cookie' | 'header'
  readonly name: string
  readonly value: string
}

export function credentialsOf(fields: readonly Field[]): Credential[] {
  const found: Credential[] = []
  for (const [name, value] of fields) {
    const kind = fieldKindOf(name)
    if (kind === 'plain' || value === '') continue
    if (kind !== 'cookie') found.push({ kind: 'header', name: name.toLowerCase(), value })
    else
      for (const cookie of cookiesIn(value))
        if (!isAnalyticsCookie(cookie)) found.push({ kind, name: cookie.split('=', 1)[0]!, value: cookie })
  }
  return found
}

/** Returns the same request as a stranger would send it. The origin cannot blame the user for its refusal. */
export function asStranger(request: IngressRequest): IngressRequest {
  const { proxied } = request
  const fields = request.fields.filter(
    ([name]) => fieldKindOf(name) === 'plain' && !isNamed(name, variantField),
  )
  const { fields: ofRule = [], lifetimeS } = proxied?.forStrangers ?? {}
  return withChanges(request, {
    fields: [...fields, ...ofRule],
    client: standInAddress,
    ...(proxied && { proxied: { ...proxied, lifetimeS } }),
  })
}

/** Whether the origin offers the response to shared caches in so many words. */
export function isMarkedPublic(fields: readonly Field[], { directives }: Freshness): boolean {
  // CDN-Cache-Control often has nothing but a lifetime.
  const forBrowsers = parseDirectives(fieldLines(fields, 'cache-control'))
  return directives.has('public') || directives.has('s-maxage') || forBrowsers.has('public')
}
