// The responses with which rules refuse or redirect a request.

import { utf8 } from '../../base/bytes.ts'
import type { Rate } from '../../base/limits/keyed-rates.ts'
import { errorPage } from '../error-page.ts'
import { type RequestContext, required } from '../request-context.ts'
import { formatAuthority } from '../semantics/host-and-port.ts'
import {
  bytesResponse,
  emptyResponse,
  type Field,
  fieldValue,
  type IngressResponse,
} from '../semantics/message.ts'
import type { SiteRule } from './site-rule.ts'

type Rule<Action> = Extract<SiteRule, { action: Action }>

const noStore: Field = ['Cache-Control', 'no-store']
const retryAfterSMax = 300

/** A proxy in front of the edge would give a shared response to visitors whom the rules refuse. */
export function withoutSharing({ representation: _, ...response }: IngressResponse): IngressResponse {
  const directives = (fieldValue(response.fields, 'cache-control') ?? '').split(',').map(one => one.trim())
  const kept = directives.filter(one => !/^(public|private|s-maxage=.*|)$/i.test(one))
  const others = response.fields.filter(([name]) => !/^(cdn-)?cache-control$/i.test(name))
  return { ...response, fields: [...others, ['Cache-Control', ['private', ...kept].join(', ')]] }
}

export function toHttps(
  context: RequestContext,
  port: number,
  target = required(context, 'target').text,
): IngressResponse {
  const { host } = required(context, 'authority')
  const location = `https://${host}${port === 443 ? '' : `:${port}`}${target}`
  return emptyResponse(308, [
    ['Location', location],
    ['Content-Length', '0'],
  ])
}

/** Returns undefined for a request that is at the destination already. */
export function redirect(
  context: RequestContext,
  { to, status = 302, keepsPath }: Rule<'redirect'>,
): IngressResponse | undefined {
  const { text } = required(context, 'target')
  const origin = `${context.request.secure ? 'https' : 'http'}://${formatAuthority(required(context, 'authority'))}`
  const here = URL.parse(origin + text)
  const there = URL.parse(to, origin)
  if (here !== null && here.origin === there?.origin) {
    const isBelow = keepsPath && here.pathname.startsWith(there.pathname.replace(/\/?$/, '/'))
    if (isBelow || here.pathname === there.pathname) return undefined
  }
  // Browsers would take a path that begins with two slashes for another host.
  const location = keepsPath ? to.replace(/\/$/, '') + text.replace(/^[/\\]*/, '/') : to
  return emptyResponse(status, [['Location', location], noStore])
}

export function maintenance(
  { page, expiresAt = Infinity }: Rule<'maintenance'>,
  now: number,
): IngressResponse {
  const waitS = Math.max(1, Math.min(retryAfterSMax, Math.ceil((expiresAt - now) / 1000)))
  const retryAfter: Field = ['Retry-After', `${waitS}`]
  const text = {
    status: 503,
    title: 'Down for maintenance',
    what: 'The owner has taken the site offline for maintenance.',
    meaning: 'The request was not processed.',
    hint: 'Try again later.',
  }
  const response =
    page === undefined
      ? errorPage(text, [retryAfter])
      : bytesResponse(503, [['Content-Type', 'text/html; charset=utf-8'], noStore, retryAfter], utf8(page))
  return { ...response, fields: [...response.fields, ['X-Inxt-Maintenance', '1']], failure: text.title }
}

export function forbidden(): IngressResponse {
  return errorPage({
    status: 403,
    title: 'Access denied',
    what: 'A rule of the site refuses this request.',
    meaning: 'Its owner limits this page by address, country or client.',
    hint: 'Ask the owner of the site for access.',
  })
}

export function tooMany({ count, periodS }: Rate): IngressResponse {
  const waitS = Math.ceil(periodS / count)
  const text = {
    status: 429,
    title: 'Too many requests',
    what: 'Your address has sent more requests for this page than the site allows.',
    meaning: 'The request was not processed.',
    hint: `Try again in ${waitS} s.`,
  }
  return errorPage(text, [['Retry-After', `${waitS}`]])
}

export function banned(leftMs: number): IngressResponse {
  const waitS = Math.ceil(leftMs / 1000)
  const wait = waitS < 120 ? `${waitS} s` : `${Math.ceil(waitS / 60)} minutes`
  const text = {
    status: 429,
    title: 'Your address is temporarily banned',
    what: 'It has sent too many requests, or too many that failed.',
    meaning: 'The site refuses its requests until the ban ends.',
    hint: `Try again in ${wait}, or ask the owner of the site.`,
  }
  return { ...errorPage(text, [['Retry-After', `${waitS}`]]), isBanPage: true }
}

export function passwordRequired(host: string): IngressResponse {
  const text = {
    status: 401,
    title: 'Password required',
    what: 'The request has no valid password.',
    meaning: 'The owner of the site protects this page.',
    hint: 'Reload the page, and enter the user name and the password.',
  }
  return errorPage(text, [['WWW-Authenticate', `Basic realm="${host}", charset="UTF-8"`]])
}

export function closed(why: string): IngressResponse {
  return errorPage({
    status: 503,
    title: 'The access rules cannot be checked',
    what: `The request was refused: ${why}.`,
    meaning: 'The edge serves nothing that the rules of the site might forbid.',
    hint: 'Try again in a moment. If that fails too, the owner of the site must correct it.',
  })
}
