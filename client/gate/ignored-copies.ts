// Finds ignored files that a build has copied into its output, such as `static/backup.sql` with Hugo.
//
// Builds also generate ignored files beside their sources. So what this build wrote, and what the pages use, is public.

import { statSync } from 'node:fs'
import { join, sep } from 'node:path'
import { createSelection, type SelectionOptions } from '../../content/io/excluded-files.ts'
import { type FolderScan, requireFolder, type ScannedFile } from '../../content/io/scan-folder.ts'
import { serverOnlyFiles } from '../../content/io/server-only-files.ts'
import { isAsset } from '../../services/publish/api/smoke-test-paths.ts'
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
  const copies = await listCopies(requireFolder(folder), scan, options)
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
  return [...scan.files.values()].flatMap(file => {
    const path = file.path.normalize()
    const original = [...parentsOf(path, path.length), path]
      .flatMap(entry => byEntry.get(entry) ?? [])
      .find(({ parent }) => {
        const source = join(repository, parent, file.path)
        return !source.startsWith(output + sep) && isOriginal(source, file, options.buildStartedAt)
      })
    return original && !tracked?.has(path) && !inclusionOf(file.path)
      ? { ...file, entry: original.entry }
      : []
  })
}

/** Returns '', `a/` and `a/b/` for `a/b/c` and for `a/b/c/`. */
function parentsOf(entry: string, depth = depthMax): string[] {
  const parents = Array.from(entry.matchAll(/\/(?!$)/g), ({ index }) => entry.slice(0, index + 1))
  return ['', ...parents.slice(0, depth)]
}

function isOriginal(source: string, copy: ScannedFile, buildStartedAt = Number.POSITIVE_INFINITY): boolean {
  try {
    const { size, mtimeMs, ctimeMs } = statSync(source)
    // An unpacked file may be dated in the future, and a hard link renews the time of the last change.
    return size === copy.sizeBytes && Math.min(mtimeMs, ctimeMs) < buildStartedAt
  } catch {
    return false
  }
}
