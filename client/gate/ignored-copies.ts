// Finds ignored files that a build has copied into its output, such as `static/backup.sql` with Hugo.
//
// Builds also generate ignored files beside their sources. So only files that browsers have no use for count.

import { statSync } from 'node:fs'
import { join, sep } from 'node:path'
import { createSelection, type SelectionOptions } from '../../content/io/excluded-files.ts'
import { type FolderScan, requireFolder, type ScannedFile } from '../../content/io/scan-folder.ts'
import { repositoryOf } from '../project/repository.ts'
import { type Flaw, hasFile } from './flaw.ts'
import { listFiles, listIgnored, outermostMatch } from './ignored-files.ts'

/** Databases, tables, archives, logs, backups and server code. */
const dataFile =
  /\.(sql(\.\w+)?|dump|sqlite3?|db|[ct]sv|xlsx?|ods|docx?|odt|zip|tar(\.\w+)?|tgz|log|bak|php)$/i
/** Number of folders in front of a copied path: `site/static/` has two. */
const depthMax = 3

export async function findIgnoredCopies(
  folder: string,
  scan: FolderScan,
  options: SelectionOptions,
): Promise<Flaw | undefined> {
  const output = requireFolder(folder)
  const { isIncluded } = createSelection(output, options)
  const inclusionOf = outermostMatch(path => isIncluded(path.replace(/\/$/, '')))
  const candidates = [...scan.files.values()].filter(({ path }) => dataFile.test(path) && !inclusionOf(path))
  const repository = options.isConfined || candidates.length === 0 ? undefined : repositoryOf(output)
  if (repository === undefined || repository === output) return undefined
  const [ignored = new Set<string>(), tracked] = await Promise.all([
    listIgnored(repository),
    listFiles(output, '--cached'),
  ])
  const entryOf = outermostMatch(path => ignored.has(path.normalize()))
  const sourceFolders = [...new Set([...ignored].flatMap(parentsOf))]
  const isCopy = ({ path, sizeBytes }: ScannedFile): boolean =>
    sourceFolders.some(parent => {
      if (entryOf(parent + path) === '') return false
      const source = join(repository, parent, path)
      return !source.startsWith(output + sep) && sizeOf(source) === sizeBytes
    })
  const paths = candidates.filter(file => !tracked?.has(file.path) && isCopy(file)).map(({ path }) => path)
  if (paths.length === 0) return undefined
  return {
    check: 'ignored-files',
    what: 'The build has copied files that git ignores into the version',
    paths,
    advice: "To keep them private, move the originals out of the site's sources, and delete the copies.",
    isIn: hasFile,
  }
}

/** Returns '', `a/` and `a/b/` for `a/b/c` and for `a/b/c/`. */
function parentsOf(entry: string): string[] {
  const parents = Array.from(entry.matchAll(/\/(?!$)/g), ({ index }) => entry.slice(0, index + 1))
  return ['', ...parents.slice(0, depthMax)]
}

function sizeOf(file: string): number | undefined {
  try {
    return statSync(file).size
  } catch {
    return undefined
  }
}
