// Shows the previews of a team only to visitors with a link.
//
// The token comes in the query and goes on as a cookie of that host. A browser is redirected to the URL without it, so
// that neither scripts nor Referer have it. Other clients get the response at once. Functions and origins see neither
// form of the token.

import type { Privacy } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { labelIn } from '../gateway/cid-subdomains.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import type { AccessGuard } from '../rules/access-guard.ts'
import { formatAuthority } from '../semantics/host-and-port.ts'
import {
  emptyResponse,
  type Field,
  fieldLines,
  fieldValue,
  type IngressResponse,
  isNamed,
  withChanges,
} from '../semantics/message.ts'
import { linkParameter, withoutLinkToken } from '../sites/version-hosts.ts'
import { notKept } from './other-versions.ts'

const tokenStart = `${linkParameter}=`
/** Other sites below the suffix can set cookies of the same name. */
const cookiesMax = 3
const cookieLifeS = 30 * 86_400

export function previewLinks(
  privacy: Privacy | undefined,
  suffixes: readonly string[],
  guard: AccessGuard,
): IngressStep {
  return (context, next) => {
    const { request } = context
    const label = privacy && labelIn(required(context, 'authority').host, suffixes)?.label
    if (label === undefined || request.isForFiles || !privacy!.isTeam()) return next(context)
    const inQuery = new URLSearchParams(required(context, 'target').query).get(linkParameter)
    const inCookies = cookiesOf(request.fields).flatMap(one =>
      one.startsWith(tokenStart) ? one.slice(tokenStart.length) : [],
    )
    const tokens = inQuery === null ? inCookies.slice(0, cookiesMax) : [inQuery]
    return privacy!.accessTo(label, tokens, request).then(async access => {
      if (access === 'unknown') return notKept(required(context, 'authority').host)
      if (access === 'withheld') return withheld()
      if (access === 'needs link') return linkRequired(tokens.length > 0)
      // The cookie must not travel unencrypted. Scripts keep their scheme, because they may not follow a redirect.
      const upgrade = access === 'linked' && isNavigation(context) && guard.upgrade(context)
      if (upgrade && (await guard.sources.hasCertificate?.(required(context, 'authority').host)))
        return asPrivate(upgrade, [])
      const visit = withoutTokens(context)
      if (access === 'open') return next(visit)
      if (inQuery === null || access === 'inside') return asPrivate(await next(visit), [])
      const cookie = [
        `${tokenStart}${inQuery}`,
        'Path=/',
        `Max-Age=${cookieLifeS}`,
        'HttpOnly',
        'SameSite=Lax',
      ]
      return asPrivate(isNavigation(context) ? redirectTo(visit) : await next(visit), [
        ['Set-Cookie', [...cookie, ...(request.secure ? ['Secure'] : [])].join('; ')],
        ['Referrer-Policy', 'no-referrer'],
      ])
    })
  }
}

const cookiesOf = (fields: readonly Field[]): string[] =>
  fieldLines(fields, 'cookie').flatMap(line => line.split(';').map(one => one.trim()))

function withoutTokens(context: RequestContext): RequestContext {
  const { request } = context
  const target = required(context, 'target')
  const cookies = cookiesOf(request.fields).filter(one => !one.startsWith(tokenStart))
  const fields = request.fields.filter(([name]) => !isNamed(name, 'cookie'))
  if (cookies.length > 0) fields.push(['Cookie', cookies.join('; ')])
  return {
    ...context,
    request: withChanges(request, { fields, target: withoutLinkToken(request.target) }),
    target: { ...target, query: withoutLinkToken(target.query), text: withoutLinkToken(target.text) },
  }
}

function isNavigation({ request }: RequestContext): boolean {
  return request.method === 'GET' && fieldValue(request.fields, 'accept')?.includes('text/html') === true
}

/** The URL has the host, because a path may begin with two slashes. */
function redirectTo(visit: RequestContext): IngressResponse {
  const origin = `${visit.request.secure ? 'https' : 'http'}://${formatAuthority(required(visit, 'authority'))}`
  return emptyResponse(303, [['Location', origin + required(visit, 'target').text]])
}

/** Browsers ask again before each use, so that a revocation holds at once. */
function asPrivate(
  { representation: _, ...response }: IngressResponse,
  own: readonly Field[],
): IngressResponse {
  const isUnstored = /no-store/i.test(fieldValue(response.fields, 'cache-control') ?? '')
  const kept = response.fields.filter(
    ([name]) =>
      !/cache-control$|^surrogate-control$/i.test(name) &&
      !(own.length > 0 && isNamed(name, 'referrer-policy')),
  )
  const cacheControl: Field = ['Cache-Control', `private, ${isUnstored ? 'no-store' : 'no-cache'}`]
  return { ...response, fields: [...kept, cacheControl, ...own] }
}

function linkRequired(hasToken: boolean): IngressResponse {
  return errorPage({
    status: 403,
    title: 'This preview needs a link',
    what: hasToken ? 'The link was revoked, or is not for this preview.' : 'The request came without one.',
    meaning: 'Only the team of the site and those who have a link can see its previews.',
    hint: 'Ask the team for a link. Its members get one with: inxt preview-link NAME',
  })
}

function withheld(): IngressResponse {
  return errorPage({
    status: 404,
    title: 'This version is not served by its CID',
    what: 'It has access rules or readable functions, or no site keeps it.',
    meaning: 'A private network serves such a version only under the name of its site.',
    hint: 'Open the site by its name. `inxt history` lists the addresses of its versions.',
  })
}
