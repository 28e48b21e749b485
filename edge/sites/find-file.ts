// Maps a URL path to a file of the site.
//
// Order: a forced rule, the file of that path, any other rule, the nearest 404.html towards the root. '/about' is
// served by 'about', 'about.html' or 'about/index.html'. A page requested with a missing or extra final slash is
// redirected, because relative links depend on it. '/about.html' is served directly. Folders are never listed.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { Resolved } from '../dependencies.ts'
import { formatPath } from '../semantics/request-target.ts'
import { mediaTypeOf } from './media-types.ts'
import {
  firstOutcome,
  type OriginTarget,
  type Outcome,
  type RequestedAddress,
  type RuleStatus,
} from './redirects.ts'
import { ruleFiles, type SiteRules } from './rule-files.ts'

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
  /** `path` is the decoded segments joined by '/'. */
  resolve(path: string): Resolved | Promise<Resolved>
}

type Found = Omit<FoundFile, 'status'>

/** The file of a path, and whether its canonical URL ends in a slash. */
type Page = { readonly file: Found; readonly slash: boolean }
type MaybePage = Page | undefined | Promise<Page | undefined>

/** Deeper paths only try the root's 404.html. */
const levelsMax = 8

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
  return andThen(found, (page): Located | Promise<Located> => {
    if (page === undefined) return ruleOrError(site, address)
    if (page.slash === hasSlash(address)) return { kind: 'file', file: withStatus(page.file, 200) }
    return {
      kind: 'redirect',
      status: 301,
      location: `${formatPath(address.segments, page.slash)}${address.query}`,
    }
  })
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
 * is kept, rules them all out. A name beyond ASCII may exist in another form (`findOtherForm`).
 */
function mayHavePage({ resolve }: SiteVersion, { segments }: RequestedAddress): boolean | Promise<boolean> {
  const [first] = segments
  if (segments.length < 2 || /[^\x20-\x7e]/.test(first!)) return true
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
    if (found !== undefined) return { kind: 'file', file: withStatus(found.file, status) }
    return status === 200 ? notFound(site, address) : { kind: 'missing', status }
  })
}

function findPage(site: SiteVersion, address: Pick<RequestedAddress, 'segments' | 'directory'>): MaybePage {
  const { segments } = address
  const one = (path: readonly string[], slash: boolean): MaybePage =>
    andThen(resolveFile(site, path), file => (typeof file === 'object' ? { file, slash } : undefined))
  const asFolder = () => one([...segments, 'index.html'], true)
  const asPage = () => one([...segments.slice(0, -1), `${segments.at(-1)}.html`], false)
  if (segments.length === 0) return asFolder()
  if (hasSlash(address)) return orElse(asFolder(), asPage)
  return andThen(resolveFile(site, segments), exact => {
    if (typeof exact === 'object') return { file: exact, slash: false }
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
  return segments.length === 1 && ruleFiles.some(name => name === segments[0])
}
