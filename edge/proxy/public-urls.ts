// Replaces the address of an origin by the host that the visitor used, in redirects and other URLs of its responses and
// in its cookies. Origins often build absolute URLs from their own host name, which visitors may not be able to reach.
//
// Bodies are not changed. An origin that builds URLs from X-Forwarded-Host and X-Forwarded-Proto needs none of this.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { isWithinDomain } from '../../base/text/within-domain.ts'
import { errorPage } from '../error-page.ts'
import { type RequestContext, required } from '../request-context.ts'
import { discard } from '../semantics/body.ts'
import { type Authority, formatAuthority } from '../semantics/host-and-port.ts'
import { memoized } from '../semantics/memoized.ts'
import {
  type Answer,
  type Field,
  fieldValue,
  type IngressRequest,
  type IngressResponse,
  withChanges,
} from '../semantics/message.ts'
import { foreignDestination, isCopyOrMove, withOriginDestination } from './webdav-destination.ts'

export interface PublicAddress {
  /** The origin, as in URL.origin. */
  readonly origin: string
  /** The origin may also name itself by these URLs. */
  readonly otherNames?: readonly string[] | undefined
  readonly secure: boolean
  readonly authority: Authority
  readonly paths?: PathMapping | undefined
  /** A redirect to this path and query would repeat the request. */
  readonly repeated?: string | undefined
}

/** Path prefixes that end in '/': what is below `there` at the origin is below `here` on the site. */
export interface PathMapping {
  readonly here: string
  readonly there: string
}

/** Forwards a request with `changes`, and replaces the origin's address in all its responses. */
export function forwardPublicly(
  context: RequestContext,
  { origin, otherNames, paths }: Pick<PublicAddress, 'origin' | 'otherNames' | 'paths'>,
  next: (context: RequestContext) => Answer,
  changes: Partial<IngressRequest> = {},
): Answer {
  const { request } = context
  const { secure, method, target } = request
  if (isCopyOrMove(method)) {
    const fields = withOriginDestination(context, origin)
    if (fields === undefined) return foreignDestination()
    changes = { ...changes, fields }
  }
  const address = { origin, otherNames, paths, secure, authority: required(context, 'authority') }
  const interim: IngressRequest['interim'] = (status, fields) =>
    request.interim?.(status, withPublicUrls(fields, address))
  const answer = next({ ...context, request: withChanges(request, { ...changes, interim }) })
  return andThen(answer, response => {
    const { status } = response
    // After the other redirects, clients replace POST by GET.
    const isRepeated =
      status > 300 && status < 400 && (status >= 307 || method === 'GET' || method === 'HEAD')
    const full = isRepeated ? { ...address, repeated: target } : address
    const fields = withPublicUrls(response.fields, full)
    if (isRepeated && wantsHttps(response, fields, full)) return endlessRedirect(response, origin)
    return fields === response.fields ? response : { ...response, fields }
  })
}

/** Whether an origin that is contacted without TLS sends a visitor with TLS to the URL that the visitor requested. */
function wantsHttps(
  sent: IngressResponse,
  fields: readonly Field[],
  { origin, secure, authority, repeated }: PublicAddress,
): boolean {
  if (!secure || !origin.startsWith('http:') || fieldValue(fields, 'set-cookie') !== undefined) return false
  if (!fieldValue(sent.fields, 'location')?.startsWith('https:')) return false
  const requested = URL.parse(`https://${formatAuthority(authority)}${repeated}`)
  return requested !== null && URL.parse(fieldValue(fields, 'location')!)?.href === requested.href
}

function endlessRedirect({ body }: IngressResponse, origin: string): IngressResponse {
  discard(body)
  return errorPage({
    status: 502,
    title: 'The origin server requires HTTPS',
    what: 'The origin server redirects this request to itself.',
    meaning: `The edge contacts ${origin} without TLS, so the redirect would never end.`,
    hint: 'The owner of the site must name the origin with https://, or make it trust X-Forwarded-Proto.',
  })
}

export function withPublicUrls(fields: readonly Field[], address: PublicAddress): readonly Field[] {
  if (!fields.some(field => isAffected(field[0]))) return fields
  const publicUrl = publicUrlFor(address)
  return fields.map(([name, value]): Field => {
    if (/^(content-)?location$/i.test(name)) return [name, publicUrl(value)]
    if (/^link$/i.test(name)) return [name, value.replace(/(?<=<)[^<>]+(?=>)/g, publicUrl)]
    if (/^refresh$/i.test(name))
      return [name, value.replace(/(?=[^\s"'])(?<=url\s*=\s*["']?)[^\s"']+/i, publicUrl)]
    // An origin in the sense of RFC 6454 has no path.
    if (/^access-control-allow-origin$/i.test(name)) return [name, publicUrl(value).replace(/\/$/, '')]
    return /^set-cookie$/i.test(name) ? [name, publicCookie(value, address)] : [name, value]
  })
}

const isAffected = memoized(name =>
  /^((content-)?location|link|refresh|set-cookie|access-control-allow-origin)$/i.test(name),
)

/** Other URLs, and paths relative to the requested one, stay as they are. */
function publicUrlFor(address: PublicAddress): (text: string) => string {
  const { origin, otherNames = [], secure, authority, paths, repeated } = address
  const names = [origin, ...otherNames].map(name => new URL(name))
  return text => {
    if (/^\/(?!\/)/.test(text)) return publicPath(text, paths)
    const url = /^(https?:)?\/\//i.test(text) ? URL.parse(text, origin) : null
    const own = url === null ? undefined : names.find(name => isNameOf(name, url, authority))
    if (url === null || own === undefined) return text
    const scheme = secure ? 'https:' : 'http:'
    const target = `${publicPath(url.pathname, paths)}${url.search}`
    // A redirect from http to https keeps its meaning. So does one that would otherwise repeat the request.
    const isUpgrade = url.protocol === 'https:' && repeated !== undefined && isSameTarget(target, repeated)
    const wanted = url.protocol === own.protocol && !isUpgrade ? scheme : url.protocol
    const host = wanted === scheme ? formatAuthority(authority) : authority.host
    return `${wanted}//${host}${target}${url.hash}`
  }
}

function isNameOf(own: URL, url: URL, visited: Authority): boolean {
  // Without a port it is still the same machine: many origins forget theirs.
  if (isSameHost(url.hostname, own.hostname)) return url.port === own.port || url.port === ''
  // nginx adds its own port to the host that the visitor named.
  return url.hostname === visited.host && url.port === own.port && own.port !== ''
}

/** `normal` comes from a parsed URL, which encodes more characters than a client has to. */
function isSameTarget(normal: string, sent: string): boolean {
  const url = URL.parse(`http://host${sent}`)
  return url !== null && normal === `${url.pathname}${url.search}`
}

function isSameHost(a: string, b: string): boolean {
  return a === b || (isLoopback(a) && isLoopback(b))
}

/** `host` as in URL.hostname. */
function isLoopback(host: string): boolean {
  return /^(localhost|127\.[\d.]+|\[::1\])$/.test(host)
}

function publicPath(path: string, paths: PathMapping | undefined): string {
  return paths !== undefined && path.startsWith(paths.there)
    ? paths.here + path.slice(paths.there.length)
    : path
}

/** Browsers refuse a cookie for a domain that they did not request. */
function publicCookie(cookie: string, { origin, authority, paths }: PublicAddress): string {
  const { hostname } = new URL(origin)
  return cookie
    .replace(/;\s*domain\s*=\s*\.?([^;]*)/gi, (attribute, text: string) => {
      const domain = text.trim().toLowerCase()
      return isWithinDomain(hostname, domain) && !isWithinDomain(authority.host, domain) ? '' : attribute
    })
    .replace(/(;\s*path\s*=\s*)([^;]*)/gi, (_, start: string, path: string) => {
      const mapped = publicPath(path.endsWith('/') ? path : `${path}/`, paths)
      return `${start}${path.endsWith('/') ? mapped : mapped.slice(0, -1)}`
    })
}
