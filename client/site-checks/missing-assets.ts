// Finds the scripts and style sheets of the start page that the site would not serve, and the likely cause.

import { isFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { canBeIncluded, type FolderScan, skipText } from '../../content/io/scan-folder.ts'
import { addressOfUrl, type FoundFile, locate } from '../../edge/sites/find-file.ts'
import type { Source } from '../../edge/sites/path-pattern.ts'
import type { SiteRules } from '../../edge/sites/rule-files.ts'
import { type FunctionPaths, functionPaths, ownOrigin, pathOfLink, resolveIn } from './local-site.ts'
import { type PageLinks, readPageLinks } from './page-links.ts'

interface Site {
  readonly scan: FolderScan
  readonly rules: SiteRules
  readonly functions: FunctionPaths
}

/** `elsewhere` means that a function, an origin or another host answers. */
type Answer = { readonly file: FoundFile; readonly url: URL } | 'missing' | 'elsewhere'

const assetsMax = 200
const hopsMax = 5
const urlCharactersMax = 2000

/** Reads only the start page. Fault config/unreadable. */
export async function missingAssetsWarning(scan: FolderScan, rules: SiteRules): Promise<string | undefined> {
  const site = { scan, rules, functions: await functionPaths(scan) }
  const start = await answerFor(site, new URL(ownOrigin))
  if (typeof start === 'string' || !isHtml(start.file)) return undefined
  const links = readPageLinks(scan.files.get(start.file.segments.join('/'))!)
  if (links === undefined) return undefined
  const base = URL.parse(links.base ?? '', start.url.href) ?? start.url
  const missing: URL[] = []
  for (const link of links.scriptsAndStyles.slice(0, assetsMax)) {
    const url = URL.parse(link, base.href)
    if (url === null || url.href.length > urlCharactersMax || !isOwn(scan, links, url)) continue
    if (await isMissing(site, new URL(ownOrigin + url.pathname + url.search))) missing.push(url)
  }
  if (missing.length === 0) return undefined
  const named = listed(missing.map(({ pathname }) => pathname))
  const what = `The start page loads scripts or styles that the site lacks: ${named}.`
  return printableText(`${what} ${causeOf(scan, missing)}`)
}

const isHtml = ({ mediaType }: FoundFile): boolean => mediaType.startsWith('text/html')
const filePathOf = (url: URL): string => pathOfLink(url.href)!.slice(1)

/** Some generators write whole URLs. The page then also links to the address that it was built for. */
function isOwn(scan: FolderScan, { all }: PageLinks, url: URL): boolean {
  if (url.origin === ownOrigin) return true
  const prefix = basePathOf(scan, url)
  return prefix !== undefined && all.some(link => link.replace(/\/?$/, '/') === url.origin + prefix)
}

async function isMissing(site: Site, url: URL): Promise<boolean> {
  // A rewrite may apply to one domain only.
  const domains = site.rules.redirects.rules.flatMap(({ status, origin }) => (status === 200 && origin) || [])
  for (const domain of [undefined, ...domains]) {
    const answer = await answerFor(site, url, domain)
    // Browsers refuse the page with which a single-page application answers.
    if (answer === 'elsewhere' || (answer !== 'missing' && !isHtml(answer.file))) return false
  }
  return true
}

async function answerFor(site: Site, url: URL, domain?: Source['origin'], hops = 0): Promise<Answer> {
  const { scan, rules, functions } = site
  if (url.origin !== ownOrigin || hops > hopsMax) return 'elsewhere'
  try {
    const target = addressOfUrl(url.pathname + url.search)
    if (functions.runsBeforeFile(target.segments)) return 'elsewhere'
    const found = await locate({ rules, resolve: path => resolveIn(scan, path) }, { ...target, ...domain })
    if (found.kind === 'redirect')
      return await answerFor(site, new URL(found.location, url), domain, hops + 1)
    if (found.kind === 'file' && found.file.status === 200) return { file: found.file, url }
    return found.kind === 'origin' || functions.answersRest ? 'elsewhere' : 'missing'
  } catch (error) {
    // Edges refuse such a URL.
    if (isFault(error)) return 'missing'
    throw error
  }
}

/** Returns `/repo/` for `/repo/app.js` if the site has `app.js`. */
function basePathOf({ files }: FolderScan, url: URL): string | undefined {
  const segments = filePathOf(url).split('/')
  const depth = segments.findIndex((_, i) => files.has(segments.slice(i).join('/')))
  return depth > 0 ? `/${segments.slice(0, depth).join('/')}/` : undefined
}

function causeOf(scan: FolderScan, missing: readonly URL[]): string {
  const paths = missing.map(filePathOf)
  const skipped = scan.skipped.find(({ path }) =>
    paths.some(one => (path.endsWith('/') ? one.startsWith(path) : one === path)),
  )
  if (skipped !== undefined) {
    const remedy = canBeIncluded(skipped)
      ? 'Name the files with --include.'
      : 'Copy the files into the folder.'
    return `The publication leaves out ${skipText(skipped)}. ${remedy}`
  }
  const prefix = missing.map(url => basePathOf(scan, url)).find(Boolean)
  if (prefix !== undefined)
    return (
      `It was built for the path ${prefix}, but a site is served at /. Remove the path from the generator's base ` +
      'URL (base, baseURL, baseUrl, basePath or pathPrefix), and build again.'
    )
  if (paths.some(path => scan.files.has(path)))
    return 'A rule with "!" in _redirects hides the files. Remove the "!".'
  const folded = new Set(paths.map(path => path.toLowerCase()))
  const similar = [...scan.files.keys()].find(path => folded.has(path.toLowerCase()))
  if (similar !== undefined) return `The site has /${similar}, and letter case matters. Correct the link.`
  return 'The folder has no such files. Publish the complete output of the build, or correct the links.'
}
