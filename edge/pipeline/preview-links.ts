// Shows earlier versions, and the previews of a team, only to visitors with a link.
//
// The token comes in the query and is then kept as a cookie of that host. A browser is redirected to the URL without
// it, so that neither scripts nor Referer have it. Other clients get the response at once. Functions and origins see
// neither form of the token.
//
// A page that was built for the host of its branch cannot load its assets from another origin. So the browser goes to
// that host with a pinned token, `<version id>~<token>`, which shows only this version there.

import type { Privacy, Sites } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { labelIn } from '../gateway/cid-subdomains.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import type { AccessGuard } from '../rules/access-guard.ts'
import { discard } from '../semantics/body.ts'
import { cookiesOf, withCookies } from '../semantics/cookies.ts'
import { formatAuthority } from '../semantics/host-and-port.ts'
import {
  emptyResponse,
  type Field,
  fieldValue,
  type IngressResponse,
  isNamed,
  withChanges,
} from '../semantics/message.ts'
import {
  linkParameter,
  splitVersionLabel,
  versionId,
  versionLabel,
  withoutLinkToken,
} from '../sites/version-hosts.ts'
import { notKept } from './other-versions.ts'
import { forPlainBytes, preparePage } from './preview-page.ts'

const tokenStart = `${linkParameter}=`
/** Other sites below the suffix can set cookies of the same name. */
const cookiesMax = 3
const cookieLifeS = 30 * 86_400

interface Admission {
  readonly access: Awaited<ReturnType<Privacy['accessTo']>>
  readonly token?: string
  /** Host label of the version that a pinned token names. */
  readonly pinnedLabel?: string | undefined
}

export function previewLinks(
  privacy: Privacy | undefined,
  sites: Sites,
  suffixes: readonly string[],
  guard: AccessGuard,
): IngressStep {
  return (context, next) => {
    const { request } = context
    const label = privacy && labelIn(required(context, 'authority').host, suffixes)?.label
    if (label === undefined || request.isForFiles) return next(context)
    if (!privacy!.isTeam() && splitVersionLabel(label) === undefined) return next(context)
    const inQuery = new URLSearchParams(required(context, 'target').query).get(linkParameter)
    const inCookies = cookiesOf(request.fields).flatMap(one =>
      one.startsWith(tokenStart) ? one.slice(tokenStart.length) : [],
    )
    const tokens = inQuery === null ? inCookies.slice(0, cookiesMax) : [inQuery]
    return admit(privacy!, sites, label, tokens, context).then(async ({ access, token, pinnedLabel }) => {
      if (access === 'unknown') return notKept(required(context, 'authority').host)
      if (access === 'withheld') return withheld()
      if (access === 'needs link') return linkRequired(tokens.length > 0)
      // The cookie must not travel unencrypted. Scripts keep their scheme, because they may not follow a redirect.
      const upgrade = access === 'linked' && isNavigation(context) && guard.upgrade(context)
      if (upgrade && (await guard.sources.hasCertificate?.(required(context, 'authority').host)))
        return asPrivate(upgrade, [])
      const visit = { ...withoutTokens(context), pinnedLabel }
      if (access === 'open') return next(visit)
      if (access === 'inside') return asPrivate(await next(visit), [])
      if (inQuery === null) {
        const answer = isNavigation(context) ? showPage(sites, label, token!, visit, next) : next(visit)
        return asPrivate(await answer, [])
      }
      const cookie = [
        `${tokenStart}${inQuery}`,
        'Path=/',
        `Max-Age=${cookieLifeS}`,
        'HttpOnly',
        'SameSite=Lax',
      ]
      return asPrivate(isNavigation(context) ? redirectTo(urlOf(visit)) : await next(visit), [
        ['Set-Cookie', [...cookie, ...(request.secure ? ['Secure'] : [])].join('; ')],
        ['Referrer-Policy', 'no-referrer'],
      ])
    })
  }
}

async function admit(
  privacy: Privacy,
  sites: Sites,
  label: string,
  tokens: readonly string[],
  { request }: RequestContext,
): Promise<Admission> {
  if (tokens.length === 0) return { access: await privacy.accessTo(label, [], request) }
  for (const given of tokens) {
    const { token, pinnedLabel } = (await readPinned(sites, label, given)) ?? { token: given }
    const access = await privacy.accessTo(pinnedLabel ?? label, [token], request)
    if (access !== 'needs link') return { access, token, pinnedLabel }
  }
  return { access: 'needs link' }
}

/** Returns undefined unless the token is pinned to a preview of the branch whose host has this label. */
async function readPinned(sites: Sites, label: string, given: string) {
  const [, id, token] = /^([a-z0-9]{8})~([\w.-]+)$/.exec(given) ?? []
  const site = splitVersionLabel(label)?.site
  const pinnedLabel = id && site && versionLabel(id, site)
  if (!pinnedLabel) return undefined
  const [version, newest] = await Promise.all([sites.findVersion?.(pinnedLabel), sites.findVersion?.(label)])
  // A branch can be named like the id of another version, whose origin it must not share.
  const isOfBranch = version?.branchLabel === label && newest?.branchLabel === label
  return isOfBranch ? { token: token!, pinnedLabel } : undefined
}

async function showPage(
  sites: Sites,
  label: string,
  token: string,
  visit: RequestContext,
  next: Parameters<IngressStep>[1],
): Promise<IngressResponse> {
  const version = await sites.findVersion?.(label)
  const plain = await next({ ...visit, request: forPlainBytes(visit.request) })
  const { response, start } = await preparePage(plain, urlOf(visit))
  if (version?.branchLabel === undefined || version.branchLabel === label) return response
  const branchHost = version.branchLabel + required(visit, 'authority').host.slice(label.length)
  if (!start.includes(`//${branchHost}`)) return response
  discard(response.body)
  const url = urlOf(visit, branchHost)
  return redirectTo(`${url}${url.includes('?') ? '&' : '?'}${tokenStart}${versionId(version.root)}~${token}`)
}

function withoutTokens(context: RequestContext): RequestContext {
  const { request } = context
  const target = required(context, 'target')
  const cookies = cookiesOf(request.fields).filter(one => !one.startsWith(tokenStart))
  const fields = withCookies(request.fields, cookies)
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
function urlOf(visit: RequestContext, host = required(visit, 'authority').host): string {
  const authority = formatAuthority({ ...required(visit, 'authority'), host })
  return `${visit.request.secure ? 'https' : 'http'}://${authority}${required(visit, 'target').text}`
}

function redirectTo(url: string): IngressResponse {
  return emptyResponse(303, [['Location', url]])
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
    title: 'This version needs a link',
    what: hasToken ? 'The link was revoked, or is not for this version.' : 'The request came without one.',
    meaning: 'It is a preview or an earlier version. Only the live version of the site is public.',
    hint: 'Ask the owner. `inxt preview-link` has the links to previews, and `inxt history` the others.',
  })
}

function withheld(): IngressResponse {
  return errorPage({
    status: 404,
    title: 'This version is not served by its CID',
    what: 'It is not live, or has access rules or readable functions.',
    meaning: 'A private network serves such a version only under the name of its site.',
    hint: 'Open the site by its name. `inxt history` lists the addresses of its versions.',
  })
}
