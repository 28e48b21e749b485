// Finds what a build has taken out of its output folder, and would thus be missing from the site.

import { existsSync, statSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { FolderScan, ScannedFile } from '../../content/io/scan-folder.ts'
import { readBuildRecord, stampOf, writeBuildRecord } from '../project/build-record.ts'
import { type Flaw, hasFile } from './flaw.ts'
import { referredAmong } from './referred-files.ts'

/** Also records the files of this version that no build wrote, because only those can go live by hand. */
export async function findLeftovers(folder: string, scan: FolderScan): Promise<Flaw[]> {
  const record = await readBuildRecord(folder)
  if (record.placed === undefined) return []
  const { aside, undoneAt } = record
  if (aside !== undefined && existsSync(aside))
    return withoutBuild('has not finished', `move ${relative('.', aside)} away, which has its earlier files`)
  const isOld = ({ content, source }: ScannedFile) =>
    content || Math.floor(statSync(source).ctimeMs) <= undoneAt!
  if (undoneAt !== undefined && [...scan.files.values()].every(isOld))
    return withoutBuild('was undone after a dry run or a failure', 'build it yourself')
  const built = new Set(record.files.map(({ path }) => path))
  const removed = new Set(record.removed?.filter(path => !scan.files.has(path)))
  const paths = record.placed.filter(path => removed.has(path))
  const unbuilt = [...scan.files.keys()].filter(path => !built.has(path))
  const present = record.placed.filter(path => stampOf(join(folder, path)) !== undefined)
  const placed = [...new Set([...unbuilt, ...present])]
  await writeBuildRecord(folder, { ...record, placed: [...placed, ...paths] })
  const flaws: Flaw[] = [
    {
      check: 'leftover-files',
      what: 'The version refers to files that the build has not written',
      paths: await referredAmong([...removed], scan),
      advice:
        'Every build starts with an empty output folder. If yours relies on earlier output, add "keepOutput": true ' +
        'to inxt.json, and clear its cache once. If the files are obsolete, remove the references.',
      isIn: async () => false,
      isCertain: true,
      isTemporary: true,
    },
    {
      check: 'leftover-files',
      what: 'The live site would lose files that the build does not write',
      paths,
      advice:
        "Move them to the sources that the build copies, such as Hugo's static/, or let the build command write " +
        'them. To go on without them, publish again.',
      isIn: hasFile,
      loss: { forget: () => writeBuildRecord(folder, { ...record, placed }) },
    },
  ]
  return flaws.filter(flaw => flaw.paths?.length)
}

function withoutBuild(state: string, alternative: string): Flaw[] {
  const what = `The last build of this folder ${state}`
  const advice = `Let \`inxt publish\` build it again, or ${alternative}.`
  return [{ check: 'leftover-files', what, advice, isIn: async () => false, isCertain: true }]
}
