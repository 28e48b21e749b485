// Finds files in an output folder that its last build did not write, and that could not safely be deleted.

import type { FolderScan } from '../../content/io/scan-folder.ts'
import { leftoversIn } from '../project/build-record.ts'
import { type Flaw, hasFile } from './flaw.ts'

export async function findLeftovers(folder: string, { files }: FolderScan): Promise<Flaw | undefined> {
  const paths = (await leftoversIn(folder)).filter(path => files.has(path))
  if (paths.length === 0) return undefined
  return {
    check: 'leftover-files',
    what: 'The version has files that the last build did not write',
    paths,
    advice:
      "They may be left from another branch. Delete them, or move them to the generator's static files.",
    isIn: hasFile,
  }
}
