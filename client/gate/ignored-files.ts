// Finds the files that git ignores in a site that is kept in git. A host that builds a clean checkout never sees them.
//
// The results of a build are ignored too. So an output folder is not searched, and what a page loads is public.

import { existsSync } from 'node:fs'
import { join, sep } from 'node:path'
import createIgnoreList from 'ignore'
import { readOptionalText } from '../../base/io/file.ts'
import { createSelection, type SelectionOptions } from '../../content/io/excluded-files.ts'
import { type FolderScan, requireFolder, type ScannedFile } from '../../content/io/scan-folder.ts'
import { serverOnlyFiles } from '../../content/io/server-only-files.ts'
import { ruleFiles } from '../../edge/sites/rule-files.ts'
import { isAsset } from '../../edge/sites/smoke-test-paths.ts'
import { readBuildRecord } from '../project/build-record.ts'
import { repositoryOf } from '../project/repository.ts'
import { git, requireGit } from '../project/run-git.ts'
import { type Flaw, hasFile } from './flaw.ts'

/** Takes a relative path, which ends with '/' for a folder. */
type IsIgnored = (path: string) => boolean

/** Edges and crawlers read these without a link. */
export const publicFiles = new Set<string>([...ruleFiles, 'robots.txt', 'sitemap.xml', 'favicon.ico'])
/** Endings of the files that bundlers write beside a script or style sheet. */
const companionEnding = /(?<=\.(m?js|css))\.(map|gz|br|LICENSE\.txt)$/
/** Webpack's names for the parts of a bundle, which no file spells out. */
const chunkName = /((^|\/)\d+(\.[\w-]+)*|\.chunk)\.(m?js|css)$/
const isPage = (path: string): boolean => /\.html?$/i.test(path)
/** A page may also name a private file, as in `action="config.php"`. */
const isForBrowsers = (path: string): boolean => isAsset(path) || isPage(path)
/** Number of an ignored folder's files that are looked up in the live version. */
const samplesMax = 20

/** Fault config/unreadable. */
export async function findIgnoredFiles(
  folder: string,
  scan: FolderScan,
  options: SelectionOptions,
): Promise<Flaw | undefined> {
  const top = requireFolder(folder)
  // The configuration of a repository that somebody has sent could make git run a program.
  const isIgnored = options.isConfined ? await readIgnoreFile(top) : await askGit(top, scan)
  if (isIgnored === undefined) return undefined
  const { isIncluded } = createSelection(top, options)
  const entryOf = outermostMatch(isIgnored)
  const inclusionOf = outermostMatch(path => isIncluded(path.replace(/\/$/, '')))
  const entries = Map.groupBy(scan.files.values(), ({ path, source, content }) => {
    if (content || publicFiles.has(path)) return ''
    // The target of a symbolic link may be the ignored one.
    const target = source.slice(top.length + 1).replaceAll(sep, '/')
    const entry = entryOf(path) || (target !== path && entryOf(target) ? path : '')
    return entry && !inclusionOf(path) ? entry : ''
  })
  entries.delete('')
  if (entries.size === 0) return undefined
  const unused = await serverOnlyFiles(
    scan.files,
    [...entries.values()].flat().map(({ source }) => source),
  )
  // The pages that load the bundle of a folder without pages are elsewhere.
  const hasPages = [...scan.files.keys()].some(isPage)
  const isBundle = (path: string) =>
    hasPages ? entries.has(path) && chunkName.test(path) : /\.(m?js|css)$/.test(path)
  const isLoaded = (path: string) =>
    scan.files.has(path) && (unused.has(path) ? isBundle(path) : isForBrowsers(path))
  const isUsed = (path: string) => isLoaded(path) || isLoaded(path.replace(companionEnding, ''))
  const paths = [...entries].flatMap(([entry, files]) => privatePaths(entry, files, isUsed))
  if (paths.length === 0) return undefined
  return {
    check: 'ignored-files',
    what: 'The version has files that git ignores',
    paths,
    advice: 'To keep them private, list them in .inxtignore.',
    async isIn(live, path) {
      const inside = entries.get(path)?.map(file => file.path) ?? [path]
      // A build adds pages and renames assets. Any other new file may be private.
      const others = inside.filter(one => !isForBrowsers(one.replace(companionEnding, '')))
      for (const one of others) if (!(await hasFile(live, one))) return false
      for (const one of inside.slice(0, samplesMax)) if (await hasFile(live, one)) return true
      return others.length > 0
    },
  }
}

/** `entry` is an ignored file or folder, and `files` are those in it. */
function privatePaths(
  entry: string,
  files: readonly ScannedFile[],
  isUsed: (path: string) => boolean,
): string[] {
  const paths = files.map(({ path }) => path)
  if (!paths.some(isUsed)) return [entry]
  // A bundle computes the names of its chunks and images.
  const hasBundle = paths.some(path => isUsed(path) && /\.(m?js|css)$/.test(path))
  return paths.filter(path => !isUsed(path) && !(hasBundle && isAsset(path.replace(companionEnding, ''))))
}

/** Returns a function that gives the first of `a/`, `a/b/` and `a/b/c` that matches, or else ''. */
export function outermostMatch(matches: (path: string) => boolean): (path: string) => string {
  const ofFolders = new Map([['', '']])
  return function find(path): string {
    const parent = path.slice(0, path.lastIndexOf('/', path.length - 2) + 1)
    return ofFolders.getOrInsertComputed(parent, () => find(parent)) || (matches(path) ? path : '')
  }
}

/** Returns undefined if nothing is ignored, or if the folder is the output of a build. */
async function askGit(top: string, scan: FolderScan): Promise<IsIgnored | undefined> {
  const repository = repositoryOf(top)
  if (repository === undefined) return undefined
  // This comes first, because git fails to list the ignored files from deep inside an ignored folder.
  if (repository !== top && (await isOutput(top, scan))) return undefined
  const ignored = await listIgnored(top)
  if (!ignored?.size || ignored.has('./')) return undefined
  if (repository !== top && ignored.has('index.html')) return undefined
  return path => ignored.has(path.normalize())
}

/** Tells whether git ignores the folder as a whole, or a build wrote all of it. */
async function isOutput(top: string, scan: FolderScan): Promise<boolean> {
  if ([...((await listFiles(top, '--cached')) ?? [])].some(isPage)) return false
  if (await git(top, '-c', 'core.fsmonitor=', 'check-ignore', '--no-index', 'any-file')) return true
  const built = new Set((await readBuildRecord(top)).files.map(({ path }) => path))
  return [...scan.files.values()].every(({ path, content }) => content || built.has(path))
}

/** Includes what submodules ignore, which `git ls-files` cannot list together with the rest. */
export async function listIgnored(folder: string): Promise<Set<string> | undefined> {
  const ignored = await listFiles(folder, '--others', '--ignored', '--exclude-standard', '--directory')
  if (ignored === undefined || !existsSync(join(repositoryOf(folder) ?? folder, '.gitmodules')))
    return ignored
  for (const line of (await listFiles(folder, '--stage')) ?? []) {
    // This mode marks a submodule.
    const submodule = /^160000 .*?\t(.+)$/s.exec(line)?.[1]
    if (submodule === undefined || !existsSync(join(folder, submodule, '.git'))) continue
    for (const path of (await listIgnored(join(folder, submodule))) ?? []) ignored.add(`${submodule}/${path}`)
  }
  return ignored
}

/** Returns paths in NFC, because git and the file system of macOS may disagree. */
export async function listFiles(folder: string, ...filters: string[]): Promise<Set<string> | undefined> {
  // The tag of -t protects a space at the start of the first name.
  const text = await requireGit(folder, '-c', 'core.fsmonitor=', 'ls-files', '-z', '-t', ...filters)
  if (text === undefined) return undefined
  return new Set(text.split('\0').flatMap(line => line.slice(2).normalize() || []))
}

async function readIgnoreFile(top: string): Promise<IsIgnored | undefined> {
  const text = await readOptionalText(join(top, '.gitignore'))
  if (text === undefined) return undefined
  const rules = createIgnoreList({ allowRelativePaths: true }).add(text)
  return rules.ignores('index.html') ? undefined : path => rules.ignores(path)
}
