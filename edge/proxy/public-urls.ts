// Replaces the address of an origin by the host that the visitor used, in redirects and other URLs of its responses and
// in its cookies. Origins often build absolute URLs from their own host name, which visitors may not be able to reach.
//
// Bodies are not changed. An origin that builds URLs from X-Forwarded-Host and X-Forwarded-Proto needs none of this.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { type RequestContext, required } from '../request-context.ts'
import { type Authority, formatAuthority } from '../semantics/host-and-port.ts'
import { memoized } from '../semantics/memoized.ts'
import { type Answer, type Field, type IngressRequest, withChanges } from '../semantics/message.ts'

export interface PublicAddress {
  /** The origin, as in URL.origin. */
  readonly origin: string
  readonly secure: boolean
  readonly authority: Authority
  readonly paths?: PathMapping | undefined
}

/** Path prefixes that end in '/': what is below `there` at the origin is below `here` on the site. */
export interface PathMapping {
  readonly here: string
  readonly there: string
}

/** Forwards a request, to `path` if it is given, and replaces the origin's address in all its responses. */
export function forwardPublicly(
  context: RequestContext,
  { origin, paths, path }: Pick<PublicAddress, 'origin' | 'paths'> & { readonly path?: string },
  next: (context: RequestContext) => Answer,
): Answer {
  const { request } = context
  const address = { origin, paths, secure: request.secure, authority: required(context, 'authority') }
  const interim: IngressRequest['interim'] = (status, fields) =>
    request.interim?.(status, withPublicUrls(fields, address))
  const answer = next({
    ...context,
    request: withChanges(request, { target: path ?? request.target, interim }),
  })
  return andThen(answer, response => {
    const fields = withPublicUrls(response.fields, address)
    return fields === response.fields ? response : { ...response, fields }
  })
}

export function withPublicUrls(fields: readonly Field[], address: PublicAddress): readonly Field[] {
  if (!fields.some(field => isAffected(field[0]))) return fields
  const publicUrl = publicUrlFor(address)
  return fields.map(([name, value]): Field => {
    if (/^(content-)?location$/i.test(name)) return [name, publicUrl(value)]
    if (/^link$/i.test(name)) return [name, value.replace(/(?<=<)[^<>]+(?=>)/g, publicUrl)]
    if (/^refresh$/i.test(name)) return [name, value.replace(/(?<=url\s*=\s*["']?)[^\s"']+/i, publicUrl)]
    // An origin in the sense of RFC 6454 has no path.
    if (/^access-control-allow-origin$/i.test(name)) return [name, publicUrl(value).replace(/\/$/, '')]
    return /^set-cookie$/i.test(name) ? [name, publicCookie(value, address)] : [name, value]
  })
}

const isAffected = memoized(name =>
  /^((content-)?location|link|refresh|set-cookie|access-control-allow-origin)$/i.test(name),
)

/** Other URLs, and paths relative to the requested one, stay as they are. */
function publicUrlFor({ origin, secure, authority, paths }: PublicAddress): (text: string) => string {
  const own = new URL(origin)
  return text => {
    if (/^\/(?!\/)/.test(text)) return publicPath(text, paths)
    const url = /^(https?:)?\/\//i.test(text) ? URL.parse(text, origin) : null
    // Without a port it is still the same machine: many origins forget theirs.
    if (url === null || !isSameHost(url.hostname, own.hostname) || (url.port !== own.port && url.port !== ''))
      return text
    const scheme = secure ? 'https:' : 'http:'
    // A redirect from http to https keeps its meaning.
    const wanted = url.protocol === own.protocol ? scheme : url.protocol
    const host = wanted === scheme ? formatAuthority(authority) : authority.host
    return `${wanted}//${host}${publicPath(url.pathname, paths)}${url.search}${url.hash}`
  }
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
  const covers = (domain: string, host: string): boolean => host === domain || host.endsWith(`.${domain}`)
  return cookie
    .replace(/;\s*domain\s*=\s*\.?([^;]*)/gi, (attribute, text: string) => {
      const domain = text.trim().toLowerCase()
      return covers(domain, hostname) && !covers(domain, authority.host) ? '' : attribute
    })
    .replace(/(;\s*path\s*=\s*)([^;]*)/gi, (_, start: string, path: string) => {
      const mapped = publicPath(path.endsWith('/') ? path : `${path}/`, paths)
      return `${start}${path.endsWith('/') ? mapped : mapped.slice(0, -1)}`
    })
}
