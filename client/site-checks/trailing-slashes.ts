// Adds rules to `_headers`, so that pages answer at the URLs that their sitemap or canonical link gives them.
//
// Such a page then answers with and without a final slash. A redirect could loop in a browser that has cached the
// opposite one from an earlier host. A page whose relative links need the default URL keeps it, also against the
// project's setting. Other sites stay as they are, and only their sitemaps and a few pages are read.

import { fileText, utf8 } from '../../base/bytes.ts'
import { readWholeFile } from '../../base/io/file.ts'
import {
  type FolderScan,
  generatedFile,
  replaceFiles,
  type ScannedFile,
  textOf,
} from '../../content/io/scan-folder.ts'
import { type Headers, headersBytesMax, parseHeaders } from '../../edge/sites/headers.ts'
import { literalPattern } from '../../edge/sites/path-pattern.ts'
import { cleanUrlOf, isPage, type UrlStyle, urlStyleLines } from '../../edge/sites/url-style.ts'
import { functionPaths, pathOfLink } from './local-site.ts'
import { type PageSummary, summarisePages } from './page-cache.ts'
import { decodeEntities } from './page-links.ts'

interface SlashOptions {
  /** Real path of the folder, unless it is temporary. */
  readonly folder?: string | undefined
  readonly onWarning?: ((text: string) => void) | undefined
}

interface Page {
  readonly file: ScannedFile
  readonly segments: readonly string[]
  /** Whether the default URL ends in a slash. */
  readonly directory: boolean
  /** Decoded path that redirects by default: `/about` for `about/index.html`, and `/about/` for `about.html`. */
  readonly otherPath: string
}

interface Site extends SlashOptions {
  readonly scan: FolderScan
  readonly headers: Headers
  readonly pages: readonly Page[]
  /** Decoded paths in the sitemaps. */
  readonly listed: ReadonlySet<string | undefined>
}

interface Choice {
  readonly lines: readonly string[]
  /** Pages that stay at their default URL because of their relative links. */
  readonly held: readonly Page[]
}

/** The limit of sitemaps.org for one file, here for all together. */
const sitemapBytesMax = 50 * 1024 * 1024
const sampledPages = 5
/** Up to this number, pages get one rule each instead of a rule for all paths. */
const fewPages = 10
const defaultLines = urlStyleLines('/*', { trailingSlash: 'auto' })

/** Fault config/unreadable. */
export async function withTrailingSlashes(scan: FolderScan, options: SlashOptions = {}): Promise<FolderScan> {
  const own = (await textOf(scan, '_headers')) ?? ''
  const { headers } = parseHeaders(own)
  const site = { ...options, scan, headers, pages: pagesOf(scan), listed: await sitemapPaths(scan) }
  const { lines, held } = await (headers.setsTrailingSlash ? followSetting(site) : followDeclaredUrls(site))
  const adapted = withLines(scan, own, lines)
  if (adapted !== undefined) {
    if (held.length > 0) options.onWarning?.(heldText(held))
    return adapted
  }
  const withDefaults = headers.setsTrailingSlash ? withLines(scan, own, defaultLines) : scan
  const effect = withDefaults === undefined ? 'Relative links may break' : 'Canonical URLs will redirect'
  options.onWarning?.(`${effect}: _headers has no room for all rules about final slashes.`)
  return withDefaults ?? scan
}

/** Returns undefined if `_headers`, whose text is `own`, has no room for the lines. */
function withLines(scan: FolderScan, own: string, lines: readonly string[]): FolderScan | undefined {
  if (lines.length === 0) return scan
  const text = [...(own === '' ? [] : [own.trimEnd()]), ...lines, ''].join('\n')
  const bytes = utf8(text)
  if (bytes.length > headersBytesMax || parseHeaders(text).errors.length > 0) return undefined
  return replaceFiles(scan, () => false, [generatedFile('_headers', bytes)])
}

const urlOf = (segments: readonly string[], hasSlash: boolean): string =>
  literalPattern(segments) + (hasSlash ? '/' : '')

function heldText([first, ...others]: readonly Page[]): string {
  const { segments, directory } = first!
  const more = others.length === 0 ? '' : ` The same applies to ${others.length} more.`
  return (
    `${urlOf(segments, !directory)} redirects to ${urlOf(segments, directory)}, because the page's ` +
    `relative links need that URL.${more} To avoid the redirect, begin the links with "/".`
  )
}

async function followSetting(site: Site): Promise<Choice> {
  const { scan, headers, pages, listed, folder } = site
  const redirected = pages.flatMap(page => {
    const { trailingSlash } = headers.urlStyle(page)
    if (trailingSlash !== 'always' && trailingSlash !== 'never') return []
    const path = `/${page.segments.join('/')}${trailingSlash === 'never' ? '/' : ''}`
    return listed.has(path) ? urlOf(page.segments, trailingSlash === 'never') : []
  })
  if (redirected.length > listed.size / 2) {
    site.onWarning?.(
      `The setting for final slashes is ignored, because it would redirect most URLs of the sitemap, such as ` +
        `${redirected[0]}. Give the generator and the host the same setting.`,
    )
    const { lines, held } = await followDeclaredUrls(site)
    return { lines: [...defaultLines, ...lines], held }
  }
  const isGuarded = await guardOf(scan)
  const moved = pages.filter(page => {
    const { trailingSlash } = headers.urlStyle(page)
    // `_headers` is public, and must not name a guarded page.
    return trailingSlash === (page.directory ? 'never' : 'always') && !isGuarded(page)
  })
  const summaryOf = await summariesOf(moved, folder)
  const held = moved.filter(page => {
    const { atDefault, atOther } = workingLinks(scan, page, summaryOf(page))
    return atDefault > atOther
  })
  return { lines: rulesFor(held, 'auto'), held }
}

async function followDeclaredUrls({ scan, pages: all, listed, folder }: Site): Promise<Choice> {
  if (!all.some(({ otherPath }) => listed.has(otherPath)) && !(await sampleDeclaresOther(all)))
    return { lines: [], held: [] }
  // A function that guards "/admin/" may rely on the redirect from "/admin".
  const isGuarded = await guardOf(scan)
  const open = all.filter(page => !isGuarded(page))
  const summaryOf = await summariesOf(open, folder)
  const moved: Page[] = []
  const held: Page[] = []
  const exceptions: Page[] = []
  for (const page of open) {
    const summary = summaryOf(page)
    const { atDefault, atOther } = workingLinks(scan, page, summary)
    const needsDefault = atDefault > 0 && atDefault >= atOther
    const isDeclared = listed.has(page.otherPath) || isCanonicalAtOther(page, summary)
    if (isDeclared && needsDefault) held.push(page)
    if (isDeclared && !needsDefault) moved.push(page)
    // A page that the generator has only copied may have scripts that use relative URLs.
    else if (needsDefault || summary.canonical === undefined) exceptions.push(page)
  }
  if (open.length < all.length || moved.length <= Math.max(fewPages, exceptions.length))
    return { lines: rulesFor(moved, 'optional'), held }
  return {
    lines: [...urlStyleLines('/*', { trailingSlash: 'optional' }), ...rulesFor(exceptions, 'auto')],
    held,
  }
}

/** Returns the pages that have a URL which redirects by default, in an order that is the same on every machine. */
function pagesOf({ files }: FolderScan): Page[] {
  const pages: Page[] = []
  for (const path of [...files.keys()].filter(isPage).sort()) {
    const { segments, directory } = cleanUrlOf(path.split('/'))
    const name = segments.join('/')
    if (name === '' || files.has(directory ? `${name}.html` : `${name}/index.html`)) continue
    pages.push({
      file: files.get(path)!,
      segments,
      directory,
      otherPath: directory ? `/${name}` : `/${name}/`,
    })
  }
  return pages
}

async function guardOf(scan: FolderScan): Promise<(page: Page) => boolean> {
  const { runsBeforeFile } = await functionPaths(scan)
  return ({ segments, file }) => runsBeforeFile(segments) || runsBeforeFile(file.path.split('/'))
}

async function summariesOf(pages: readonly Page[], folder?: string): Promise<(page: Page) => PageSummary> {
  const files = pages.map(({ file }) => file)
  const summaries = await summarisePages(files, folder)
  return ({ file }) => summaries.get(file.path)!
}

async function sitemapPaths({ files }: FolderScan): Promise<Set<string | undefined>> {
  const paths = new Set<string | undefined>()
  let bytesLeft = sitemapBytesMax
  for (const { path, sizeBytes, source, content } of files.values()) {
    if (!path.endsWith('.xml') || !/sitemap/i.test(path) || sizeBytes > bytesLeft) continue
    bytesLeft -= sizeBytes
    const text = fileText(content ?? (await readWholeFile(source, sitemapBytesMax)))
    for (const [, url] of text.matchAll(/<loc>(?:\s*<!\[CDATA\[)?([^<\]]+)/g))
      paths.add(pathOfLink(decodeEntities(url!)))
  }
  return paths
}

async function sampleDeclaresOther(pages: readonly Page[]): Promise<boolean> {
  const step = Math.ceil(pages.length / sampledPages)
  const sample = pages.filter((_, i) => i % step === 0)
  const summaryOf = await summariesOf(sample)
  return sample.some(page => isCanonicalAtOther(page, summaryOf(page)))
}

function isCanonicalAtOther({ segments, directory, otherPath }: Page, { canonical }: PageSummary): boolean {
  return canonical !== undefined && pathOfLink(canonical, urlOf(segments, directory)) === otherPath
}

/** Counts the links that lead to a file from each URL of a page, among those whose target differs. */
function workingLinks({ files }: FolderScan, { segments, directory }: Page, { relative }: PageSummary) {
  const exists = (path: string | undefined): boolean => {
    const name = path?.replace(/\/$/, '')
    return (
      name !== undefined && [name, `${name}.html`, `${name}/index.html`].some(one => files.has(one.slice(1)))
    )
  }
  const counts = { atDefault: 0, atOther: 0 }
  const defaultUrl = urlOf(segments, directory)
  const otherUrl = urlOf(segments, !directory)
  for (const link of relative) {
    const fromDefault = pathOfLink(link, defaultUrl)
    const fromOther = pathOfLink(link, otherUrl)
    if (fromDefault === fromOther) continue
    if (exists(fromDefault)) counts.atDefault++
    if (exists(fromOther)) counts.atOther++
  }
  return counts
}

function rulesFor(pages: readonly Page[], trailingSlash: UrlStyle['trailingSlash']): string[] {
  return pages.flatMap(({ segments }) => urlStyleLines(literalPattern(segments), { trailingSlash }))
}
