// Recognises the requests of known users, and the responses that such users may share (RFC 9111 §3.5).
//
// The RFC names only Authorization. But a web server's blanket `max-age` also covers pages behind a cookie or an API
// key, so these count alike. Varnish passes requests with cookies too, and Cloudflare caches only assets by default.

import { isReplaced, spelling } from '../proxy/origin-messages.ts'
import { memoized } from '../semantics/memoized.ts'
import { type Field, fieldLines, fieldValue, type IngressRequest } from '../semantics/message.ts'
import { parseDirectives } from './parse-cache-control.ts'
import type { Freshness } from './response-age.ts'

/** The edge adds this field to a request whose cache rule separates visitors. The origin never gets it. */
export const variantField = 'inxt-variant'
/** Begins the value of that field if the rule accounts for everything by which the request could name a user. */
export const anonymousMark = 'anonymous'

const secretNames = /auth(?!ority)|token|key|session|secret|password|jwt|credential|signature|user(?!-agent)/
/** Fields that browsers, load balancers and tracing add to everybody's requests. */
const impersonalNames =
  /^(x-(requested-with|request-(id|start)|correlation-id|purpose|moz)$|x-(b3|datadog|inxt)-|x-.*trace)/

/** `custom`: any other field of an application's own, which the origin may well take for a user's name or key. */
export const fieldKindOf = memoized((name): 'cookie' | 'secret' | 'custom' | 'plain' => {
  const spelt = spelling(name)
  if (spelt === 'cookie') return 'cookie'
  if (isReplaced(name)) return 'plain'
  if (secretNames.test(spelt) && spelt !== 'sec-fetch-user') return 'secret'
  return spelt.startsWith('x-') && !impersonalNames.test(spelt) ? 'custom' : 'plain'
})

/** Whether the request may identify its user. `varied` are the fields that are part of the cache key. */
export function hasCredentials(fields: readonly Field[], varied: readonly string[] = []): boolean {
  for (const [name, value] of fields) {
    const kind = fieldKindOf(name)
    if (kind === 'plain' || value === '' || (kind === 'custom' && varied.includes(name.toLowerCase())))
      continue
    return !fieldValue(fields, variantField)?.startsWith(anonymousMark)
  }
  return false
}

/** Whether the origin offers the response to shared caches in so many words. */
export function isMarkedPublic(fields: readonly Field[], { directives }: Freshness): boolean {
  // CDN-Cache-Control often has nothing but a lifetime.
  const forBrowsers = parseDirectives(fieldLines(fields, 'cache-control'))
  return directives.has('public') || directives.has('s-maxage') || forBrowsers.has('public')
}

const mediaExtensions =
  'a?png|jpe?g|gif|webp|avif|jxl|svgz?|ico|bmp|tiff?|mp4|m4[sv]|webm|mov|og[gv]|mkv|avi|ts'
const assetPath = new RegExp(`^[^?]*\\.(css|m?js|woff2?|[ot]tf|eot|${mediaExtensions})(\\?|$)`, 'i')
const codeTypes = 'text/css|(text|application)/(x-)?(java|ecma)script'
const oldFontTypes = 'application/((x-)?font-|vnd\\.ms-fontobject)'
const assetType = new RegExp(`^((image|font|video)/|${oldFontTypes}|(${codeTypes})\\s*(;|$))`, 'i')

/**
 * Whether a response with a stated lifetime is the same for all users. An extension alone proves nothing, because many
 * applications answer /account/a.css with the page /account (web cache deception).
 */
export function isPublic(
  { target, proxied }: Pick<IngressRequest, 'target' | 'proxied'>,
  fields: readonly Field[],
  freshness: Freshness,
): boolean {
  if (isMarkedPublic(fields, freshness)) return true
  return (
    assetPath.test(proxied?.publicTarget ?? target) &&
    assetType.test(fieldValue(fields, 'content-type') ?? '')
  )
}
