// Finds what a build has taken out of its output folder, and would thus be missing from the site.

import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { FolderScan } from '../../content/io/scan-folder.ts'
import { readBuildRecord, stampOf, writeBuildRecord } from '../project/build-record.ts'
import { privateFolder } from '../project/output-files.ts'
import { type Flaw, hasFile } from './flaw.ts'

/** Also records the files of this version that no build wrote, because only those can go live by hand. */
export async function findLeftovers(folder: string, scan: FolderScan): Promise<Flaw[]> {
  const record = await readBuildRecord(folder)
  if (record.placed === undefined) return []
  if (record.aside !== undefined && existsSync(record.aside))
    return [
      {
        check: 'leftover-files',
        what: 'The last build of this folder has not finished',
        advice: `Let \`inxt publish\` build it again, or delete its earlier files in ${relative('.', record.aside)}.`,
        isIn: async () => false,
      },
    ]
  const built = new Set(record.files.map(({ path }) => path))
  const kept = join(folder, privateFolder)
  const paths = record.placed.filter(path => !scan.files.has(path) && stampOf(join(kept, path)) !== undefined)
  const unbuilt = [...scan.files.keys()].filter(path => !built.has(path))
  const present = record.placed.filter(path => stampOf(join(folder, path)) !== undefined)
  const placed = [...new Set([...unbuilt, ...present])]
  await writeBuildRecord(folder, { ...record, placed: [...placed, ...paths] })
  if (paths.length === 0) return []
  return [
    {
      check: 'leftover-files',
      what: 'The live site would lose files that the build does not write',
      paths,
      advice:
        `They are now in ${relative('.', kept)}. Move them to the sources that the build copies, such as Hugo's ` +
        'static/, or let the build command write them. To go on without them, publish again.',
      isIn: hasFile,
      loss: { forget: () => writeBuildRecord(folder, { ...record, placed }) },
    },
  ]
}
