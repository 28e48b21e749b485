// Maps a URL path to a file of the site.
//
// Order: a forced rule, the file of that path, any other rule, the nearest 404.html towards the root. '/about' is
// served by 'about', 'about.html' or 'about/index.html'. A page requested with a missing or extra final slash is
// redirected, because relative links depend on it. '/about.html' is served directly. A site can change both
// (url-style.ts). Folders are never listed.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { Resolved } from '../dependencies.ts'
import { formatPath, parseTarget, withoutEmptySegments } from '../semantics/request-target.ts'
import { isHashedCode, isSubresource } from './file-cache-control.ts'
import { mediaTypeOf } from './media-types.ts'
import {
  firstOutcome,
  type OriginTarget,
  type Outcome,
  type RequestedAddress,
  type RuleStatus,
} from './redirects.ts'
import { type SiteRules, settingsFiles } from './rule-files.ts'
import { cleanUrlOf, defaultUrlStyle, isPage } from './url-style.ts'

export type Located =
  | { readonly kind: 'file'; readonly file: FoundFile }
  | { readonly kind: 'redirect'; readonly status: RuleStatus; readonly location: string }
  | { readonly kind: 'missing'; readonly status: 404 | 410 | 451 }
  | { readonly kind: 'unfit'; readonly why: string }
  | OriginTarget

export interface FoundFile {
  readonly cid: string
  readonly sizeBytes: number
  /** The decoded path within the site; an index file appears with its own name. */
  readonly segments: readonly string[]
  readonly mediaType: string
  /** The site's own error page has another status than 200. */
  readonly status: 200 | 404 | 410 | 451
}

export interface SiteVersion {
  readonly rules: SiteRules
  /** Whether the site's own URL style is ignored. */
  readonly hasDefaultStyle?: boolean | undefined
  /** Whether a browser opens the URL as a page. Applications have routes such as /packages/chart.js. */
  readonly isNavigation?: boolean
  /** `path` is the decoded segments joined by '/'. */
  resolve(path: string): Resolved | Promise<Resolved>
}

type Found = Omit<FoundFile, 'status'>

type MaybePage = Found | undefined | Promise<Found | undefined>

/** Deeper paths only try the root's 404.html. */
const levelsMax = 8

/** Parses a path and query as an edge does, for a publisher's checks. Throws the same Faults. */
export const addressOfUrl = (url: string): RequestedAddress => withoutEmptySegments(parseTarget('GET', url))

/** Throws the Faults of `resolve`. */
export function locate(site: SiteVersion, address: RequestedAddress): Located | Promise<Located> {
  if (address.unfit !== undefined) {
    const outcome = firstOutcome(site.rules.redirects, address)
    return outcome === undefined || outcome.kind === 'rewrite'
      ? { kind: 'unfit', why: address.unfit }
      : outcome
  }
  const forced = site.rules.redirects.find(address, true)
  if (forced !== undefined) return applyRule(site, address, forced.outcome)
  return andThen(mayHavePage(site, address), isPossible =>
    isPossible ? pageOrRule(site, address) : ruleOrError(site, address),
  )
}

function pageOrRule(site: SiteVersion, address: RequestedAddress): Located | Promise<Located> {
  const found = orElse(findPage(site, address), () => findOtherForm(site, address))
  return andThen(found, page =>
    page === undefined ? ruleOrError(site, address) : fileOrCanonicalUrl(site, address, page),
  )
}

function fileOrCanonicalUrl(
  site: SiteVersion,
  address: RequestedAddress,
  found: Found,
): Located | Promise<Located> {
  const served: Located = { kind: 'file', file: withStatus(found, 200) }
  if (!isPage(found.segments.at(-1)!)) return served
  const clean = { ...address, ...cleanUrlOf(found.segments) }
  const style = site.hasDefaultStyle ? defaultUrlStyle : site.rules.headers.urlStyle(clean)
  const redirectTo = (segments: readonly string[], directory: boolean): Located => ({
    kind: 'redirect',
    status: 301,
    location: `${formatPath(segments, directory)}${address.query}`,
  })
  const directory = style.trailingSlash === 'always' || (style.trailingSlash !== 'never' && clean.directory)
  const isClean = address.segments.join('/').normalize() === clean.segments.join('/').normalize()
  const canonical = { ...(isClean ? address : clean), directory }
  if (isClean) {
    if (style.trailingSlash === 'optional' || hasSlash(canonical) === hasSlash(address)) return served
    if (directory === clean.directory) return redirectTo(address.segments, directory)
  } else if (style.htmlExtension === 'optional') {
    // "/index/" has found "index.html".
    return address.directory ? redirectTo(address.segments, false) : served
  }
  // A rule or another file may answer at that URL, and then this one is the only way to the page.
  if (site.rules.redirects.find(canonical, true) !== undefined) return served
  return andThen(findPage(site, { ...clean, directory }), other =>
    other?.segments.join('/') === found.segments.join('/')
      ? redirectTo(canonical.segments, directory)
      : served,
  )
}

function orElse(first: MaybePage, second: () => MaybePage): MaybePage {
  return andThen(first, page => page ?? second())
}

function withStatus({ cid, sizeBytes, segments, mediaType }: Found, status: FoundFile['status']): FoundFile {
  return { cid, sizeBytes, segments, mediaType, status }
}

function ruleOrError(site: SiteVersion, address: RequestedAddress): Located | Promise<Located> {
  const rule = site.rules.redirects.find(address, false)
  return rule === undefined ? notFound(site, address) : applyRule(site, address, rule.outcome)
}

/**
 * Applications have any number of paths below a folder that the site lacks, such as /api/. One look-up, whose result
 * is kept, rules them all out. A name beyond ASCII may exist in another form (`findOtherForm`). Hashed code
 * outlives its folder.
 */
function mayHavePage({ resolve }: SiteVersion, { segments }: RequestedAddress): boolean | Promise<boolean> {
  const [first] = segments
  if (segments.length < 2 || /[^\x20-\x7e]/.test(first!) || isHashedCode(segments)) return true
  return andThen(resolve(first!), ({ kind }) => kind === 'directory')
}

function applyRule(
  site: SiteVersion,
  address: RequestedAddress,
  outcome: Outcome,
): Located | Promise<Located> {
  if (outcome.kind !== 'rewrite') return outcome
  const { status, target } = outcome
  return andThen(findPage(site, target), (found): Located | Promise<Located> => {
    // A browser cannot run the start page of an application, and a cache may keep it in place of the script.
    const isUnfit = status === 200 && !site.isNavigation && isPageForAsset(address, found)
    if (found !== undefined && !isUnfit) return { kind: 'file', file: withStatus(found, status) }
    return status === 200 ? notFound(site, address) : { kind: 'missing', status }
  })
}

export function isPageForAsset({ segments, directory }: RequestedAddress, found: Found | undefined): boolean {
  return (
    !directory && isSubresource(segments.at(-1) ?? '') && found?.mediaType.startsWith('text/html') === true
  )
}

function findPage(site: SiteVersion, address: Pick<RequestedAddress, 'segments' | 'directory'>): MaybePage {
  const { segments } = address
  const one = (path: readonly string[]): MaybePage =>
    andThen(resolveFile(site, path), file => (typeof file === 'object' ? file : undefined))
  const asFolder = () => one([...segments, 'index.html'])
  const asPage = () => one([...segments.slice(0, -1), `${segments.at(-1)}.html`])
  if (segments.length === 0) return asFolder()
  if (hasSlash(address)) return orElse(asFolder(), asPage)
  return andThen(resolveFile(site, segments), exact => {
    if (typeof exact === 'object') return exact
    return exact === 'directory' ? orElse(asPage(), asFolder) : asPage()
  })
}

/**
 * Some programs of macOS write "é" into a file name as two characters, while links have one. Both look the same, and
 * macOS opens the file by either.
 */
function findOtherForm(site: SiteVersion, { segments, directory }: RequestedAddress): MaybePage {
  const path = segments.join('/')
  const other = ['NFC', 'NFD'].map(form => path.normalize(form)).find(one => one !== path)
  return other === undefined ? undefined : findPage(site, { segments: other.split('/'), directory })
}

function hasSlash({ segments, directory }: Pick<RequestedAddress, 'segments' | 'directory'>): boolean {
  return directory || segments.length === 0
}

async function notFound(site: SiteVersion, { segments }: RequestedAddress): Promise<Located> {
  const levels = segments.length > levelsMax ? 0 : segments.length
  for (let level = levels; level >= 0; level--) {
    const found = await resolveFile(site, [...segments.slice(0, level), '404.html'])
    if (typeof found === 'object') return { kind: 'file', file: withStatus(found, 404) }
  }
  return { kind: 'missing', status: 404 }
}

type Entry = Found | 'directory' | 'missing'

function resolveFile({ resolve }: SiteVersion, segments: readonly string[]): Entry | Promise<Entry> {
  // "a//b": no folder has an entry without a name.
  if (segments.includes('') || isRuleFile(segments)) return 'missing'
  return andThen(resolve(segments.join('/')), (found): Entry => {
    if (found.kind !== 'file') return found.kind
    const { cid, sizeBytes, mediaType = mediaTypeOf(segments.at(-1)!) } = found
    return { cid, sizeBytes, segments, mediaType }
  })
}

function isRuleFile(segments: readonly string[]): boolean {
  return segments.length === 1 && settingsFiles.includes(segments[0]!)
}
