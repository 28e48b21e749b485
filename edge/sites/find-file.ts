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

async function pageOrRule(site: SiteVersion, address: RequestedAddress): Promise<Located> {
  const page = (await findPage(site, address)) ?? (await findOtherForm(site, address))
  if (page === undefined) return ruleOrError(site, address)
  if (page.slash === hasSlash(address)) return { kind: 'file', file: { ...page.file, status: 200 } }
  return {
    kind: 'redirect',
    status: 301,
    location: `${formatPath(address.segments, page.slash)}${address.query}`,
  }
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
  return findPage(site, target).then((found): Located | Promise<Located> => {
    if (found !== undefined) return { kind: 'file', file: { ...found.file, status } }
    return status === 200 ? notFound(site, address) : { kind: 'missing', status }
  })
}

/** The file of a path, and whether its canonical URL ends in a slash. */
async function findPage(
  site: SiteVersion,
  address: Pick<RequestedAddress, 'segments' | 'directory'>,
): Promise<{ file: Found; slash: boolean } | undefined> {
  const { segments } = address
  const [parent, name] = [segments.slice(0, -1), segments.at(-1)]
  const one = async (path: readonly string[], slash: boolean) => {
    const file = await resolveFile(site, path)
    return typeof file === 'object' ? { file, slash } : undefined
  }
  if (name === undefined) return one(['index.html'], true)
  if (hasSlash(address)) {
    return (await one([...segments, 'index.html'], true)) ?? (await one([...parent, `${name}.html`], false))
  }
  const exact = await resolveFile(site, segments)
  if (typeof exact === 'object') return { file: exact, slash: false }
  const page = await one([...parent, `${name}.html`], false)
  return page ?? (exact === 'directory' ? one([...segments, 'index.html'], true) : undefined)
}

/**
 * Some programs of macOS write "é" into a file name as two characters, while links have one. Both look the same, and
 * macOS opens the file by either.
 */
async function findOtherForm(
  site: SiteVersion,
  { segments, directory }: RequestedAddress,
): ReturnType<typeof findPage> {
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
    if (typeof found === 'object') return { kind: 'file', file: { ...found, status: 404 } }
  }
  return { kind: 'missing', status: 404 }
}

async function resolveFile(
  { resolve }: SiteVersion,
  segments: readonly string[],
): Promise<Found | 'directory' | 'missing'> {
  // "a//b": no folder has an entry without a name.
  if (segments.includes('') || isRuleFile(segments)) return 'missing'
  const found = await resolve(segments.join('/'))
  if (found.kind !== 'file') return found.kind
  const { cid, sizeBytes, mediaType = mediaTypeOf(segments.at(-1)!) } = found
  return { cid, sizeBytes, segments, mediaType }
}

function isRuleFile(segments: readonly string[]): boolean {
  return segments.length === 1 && ruleFiles.some(name => name === segments[0])
}
