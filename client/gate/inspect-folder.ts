// Looks for private and incomplete files in a folder. Nothing here uses the network.

import type { FolderScan } from '../../content/io/scan-folder.ts'
import type { Flaw } from './flaw.ts'
import { type CopyOptions, findIgnoredCopies } from './ignored-copies.ts'
import { findIgnoredFiles } from './ignored-files.ts'
import { findIgnoredSources } from './ignored-sources.ts'
import { findLeftovers } from './leftover-files.ts'
import { findLfsPointers } from './lfs-pointers.ts'
import { findProjectRoot } from './project-root.ts'

/** `scan` is not encrypted yet. Fault config/unreadable. */
export async function inspectFolder(folder: string, scan: FolderScan, options: CopyOptions): Promise<Flaw[]> {
  const flaws = await Promise.all([
    findProjectRoot(scan),
    findIgnoredFiles(folder, scan, options),
    findIgnoredCopies(folder, scan, options),
    findIgnoredSources(folder, scan, options),
    findLeftovers(folder, scan),
    findLfsPointers(scan),
  ])
  return flaws.flat().filter(flaw => flaw !== undefined)
}
