// Finds ignored files that a build has copied into its output, such as `static/club.sql` with Hugo.
//
// Builds also generate ignored files beside their sources. So what this build wrote, and what the pages use, is public.

import { createHash } from 'node:crypto'
import { createReadStream, statSync } from 'node:fs'
import { join, sep } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { unreadable } from '../../base/io/file.ts'
import { createSelection, type SelectionOptions } from '../../content/io/excluded-files.ts'
import { type FolderScan, requireFolder, type ScannedFile } from '../../content/io/scan-folder.ts'
import { serverOnlyFiles } from '../../content/io/server-only-files.ts'
import { isAsset } from '../../edge/sites/smoke-test-paths.ts'
import { isCiJob } from '../project/git-checkout.ts'
import { repositoryOf } from '../project/repository.ts'
import { type Flaw, hasFile } from './flaw.ts'
import { listFiles, listIgnored, outermostMatch, publicFiles } from './ignored-files.ts'

export interface CopyOptions extends SelectionOptions {
  /** When this command began to build the site, in ms since the epoch. */
  readonly buildStartedAt?: number | undefined
}

interface Copy extends ScannedFile {
  /** Path in the output of the ignored file or folder. A folder ends with '/'. */
  readonly entry: string
}

/** Databases, tables, archives, logs, backups and server code count even if a page names them. */
const dataFile =
  /\.(sql(\.\w+)?|dump|sqlite3?|db|[ct]sv|xlsx?|ods|docx?|odt|zip|tar(\.\w+)?|tgz|log|bak|php)$/i
const bundleFile = /\.(m?js|css|wasm)(\.(map|gz|br|LICENSE\.txt))?$/
const feedFile = /(^|\/)(sitemap|feed|rss|atom)[^/]*\.xml$/
/** Number of folders in front of a copied path: `site/static/` has two. */
const depthMax = 3

export async function findIgnoredCopies(
  folder: string,
  scan: FolderScan,
  options: CopyOptions,
): Promise<Flaw | undefined> {
  const all = await listCopies(requireFolder(folder), scan, options)
  // A job has generated its ignored folders. A single file among tracked ones may be a credential that a step wrote.
  const copies = isCiJob(process.env) ? all.filter(({ entry }) => !entry.endsWith('/')) : all
  const entries = new Map((await privateAmong(copies, scan)).map(({ path, entry }) => [path, entry]))
  if (entries.size === 0) return undefined
  return {
    check: 'ignored-files',
    what: 'The build has copied files that git ignores into the version',
    paths: [...entries.keys()],
    advice: "To keep them private, move the originals out of the site's sources, and delete the copies.",
    async isIn(live, path) {
      const entry = entries.get(path)!
      if (await hasFile(live, path)) return true
      // A generated folder gets new images and indexes with each build.
      if (entry === path || !(isAsset(path) || /\.(json|html?)$/.test(path))) return false
      return (await live.resolve(entry.slice(0, -1))).kind === 'directory'
    },
  }
}

async function privateAmong(copies: readonly Copy[], scan: FolderScan): Promise<Copy[]> {
  const unsure = copies.filter(
    ({ path }) => !publicFiles.has(path) && !bundleFile.test(path) && !feedFile.test(path),
  )
  if (unsure.length === 0) return []
  const unused = await serverOnlyFiles(
    scan.files,
    copies.map(({ source }) => source),
  )
  // A bundle computes the names of the files in its folder, and a picture has other sizes beside it.
  const used = copies.filter(({ path }) => !unused.has(path))
  const withAssets = new Set(used.flatMap(({ path, entry }) => (isAsset(path) ? entry : [])))
  const withBundle = new Set(used.flatMap(({ path, entry }) => (bundleFile.test(path) ? entry : [])))
  const isUsed = ({ path, entry }: Copy): boolean =>
    !unused.has(path) || withBundle.has(entry) || (isAsset(path) && withAssets.has(entry))
  return unsure.filter(copy => dataFile.test(copy.path) || !isUsed(copy))
}

async function listCopies(output: string, scan: FolderScan, options: CopyOptions): Promise<Copy[]> {
  const repository = options.isConfined ? undefined : repositoryOf(output)
  if (repository === undefined || repository === output) return []
  const [ignored = new Set<string>(), tracked] = await Promise.all([
    listIgnored(repository),
    listFiles(output, '--cached'),
  ])
  // A folder whose start page is ignored is another output.
  const originals = [...ignored]
    .flatMap(path => parentsOf(path).map(parent => ({ parent, entry: path.slice(parent.length) })))
    .filter(({ parent }) => !ignored.has(`${parent}index.html`))
  const byEntry = Map.groupBy(originals, ({ entry }) => entry)
  const { isIncluded } = createSelection(output, options)
  const inclusionOf = outermostMatch(path => isIncluded(path.replace(/\/$/, '')))
  const isSource = (path: string) => !join(repository, path).startsWith(output + sep)
  const sizeOf = (path: string) => sizeBefore(join(repository, path), options.buildStartedAt)
  // Ignored folders are not searched for other names, because caches and packages are full of originals.
  const single = [...ignored].filter(path => !path.endsWith('/') && isSource(path))
  const bySize = Map.groupBy(single, sizeOf)
  let shared: Map<number | undefined, string[]> | undefined

  async function isAmong(paths: readonly string[], file: ScannedFile): Promise<boolean> {
    for (const path of paths)
      if ((await hashOf(join(repository!, path))) === (await hashOf(file.source))) return true
    return false
  }

  async function entryOf(file: ScannedFile): Promise<string | undefined> {
    const path = file.path.normalize()
    if (file.content || tracked?.has(path) || inclusionOf(file.path)) return undefined
    const namesakes = [...parentsOf(path, path.length), path].flatMap(entry => byEntry.get(entry) ?? [])
    for (const { parent, entry } of namesakes) {
      const source = parent + file.path
      if (isSource(source) && sizeOf(source) === file.sizeBytes && (await isAmong([source], file)))
        return entry
    }
    if (file.sizeBytes === 0 || !(await isAmong(bySize.get(file.sizeBytes) ?? [], file))) return undefined
    // The ignored file may itself be the copy, such as an editor's backup of a page.
    shared ??= Map.groupBy(
      (await listFiles(repository!, '--cached', '--others', '--exclude-standard')) ?? [],
      one => (isSource(one) ? sizeBefore(join(repository!, one)) : undefined),
    )
    return (await isAmong(shared.get(file.sizeBytes) ?? [], file)) ? undefined : path
  }

  const copies: Copy[] = []
  for (const file of scan.files.values()) {
    const entry = await entryOf(file)
    if (entry !== undefined) copies.push({ ...file, entry })
  }
  return copies
}

/** Returns '', `a/` and `a/b/` for `a/b/c` and for `a/b/c/`. */
function parentsOf(entry: string, depth = depthMax): string[] {
  const parents = Array.from(entry.matchAll(/\/(?!$)/g), ({ index }) => entry.slice(0, index + 1))
  return ['', ...parents.slice(0, depth)]
}

async function hashOf(path: string): Promise<string> {
  const hash = createHash('sha256')
  await pipeline(createReadStream(path), hash).catch(cause => {
    throw unreadable(path, cause)
  })
  return hash.digest('hex')
}

/** Returns undefined for what is no file, and for a file that the build wrote. */
function sizeBefore(path: string, buildStartedAt = Number.POSITIVE_INFINITY): number | undefined {
  try {
    const file = statSync(path)
    // An unpacked file may be dated in the future, and a hard link renews the time of the last change.
    return file.isFile() && Math.min(file.mtimeMs, file.ctimeMs) < buildStartedAt ? file.size : undefined
  } catch {
    return undefined
  }
}
