// Finds files in an output folder that belong to another build, and that could not safely be deleted.

import { bytesOfFile, type FolderScan } from '../../content/io/scan-folder.ts'
import { leftoversIn } from '../project/build-record.ts'
import { type Flaw, hasFile } from './flaw.ts'

export async function findLeftovers(folder: string, scan: FolderScan): Promise<Flaw[]> {
  const { unwritten, previewed } = await leftoversIn(folder)
  const flaws: Flaw[] = [
    {
      check: 'leftover-files',
      what: 'The version has files that the last build did not write',
      paths: unwritten.filter(path => scan.files.has(path)),
      advice:
        "They may be left from another branch. Delete them, or move them to the generator's static files.",
      isIn: hasFile,
    },
    {
      check: 'leftover-files',
      what: 'The version has files that were built on another branch',
      paths: previewed.filter(path => scan.files.has(path)),
      advice: 'Build the site again, and delete those that remain.',
      async isIn(live, path) {
        const bytes = await live.read(path)
        return bytes !== undefined && Buffer.compare(bytes, (await bytesOfFile(scan, path))!) === 0
      },
    },
  ]
  return flaws.filter(({ paths }) => paths?.length)
}
