// Looks for private, incomplete and mistyped files in a folder. Nothing here uses the network.

import { ignoreMistakes } from '../../content/io/excluded-files.ts'
import { bytesOfFile, type FolderScan } from '../../content/io/scan-folder.ts'
import type { Flaw } from './flaw.ts'
import { type CopyOptions, findIgnoredCopies } from './ignored-copies.ts'
import { findIgnoredFiles } from './ignored-files.ts'
import { findLeftovers, type Leftovers } from './leftover-files.ts'
import { findLfsPointers } from './lfs-pointers.ts'
import { type FormerHost, findLostProtection } from './lost-protection.ts'
import { findMistypedPatterns, findMistypedRules } from './mistyped-rules.ts'
import { findProjectRoot } from './project-root.ts'
import { findUnfinishedMerge } from './unfinished-merge.ts'

/** `scan` is not encrypted yet. Fault config/unreadable. */
export async function inspectFolder(
  folder: string,
  scan: FolderScan,
  options: CopyOptions & FormerHost & { readonly leftovers?: Leftovers | undefined },
): Promise<Flaw[]> {
  const flaws = await Promise.all([
    findProjectRoot(scan),
    findIgnoredFiles(folder, scan, options),
    findIgnoredCopies(folder, scan, options),
    options.isConfined ? undefined : findUnfinishedMerge(folder),
    findLeftovers(folder, scan, options.leftovers),
    findLfsPointers(scan),
    findLostProtection(folder, scan, options),
    findMistypedRules(path => bytesOfFile(scan, path)),
    findMistypedPatterns(ignoreMistakes(folder, options), [...scan.files.keys()]),
  ])
  return flaws.flat().filter(flaw => flaw !== undefined)
}
