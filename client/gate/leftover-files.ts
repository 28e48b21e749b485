// Judges what a build has not written into its output folder (docs/publishing/builds.md#the-output-folder).

import { existsSync, statSync } from 'node:fs'
import { dirname, relative } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { printableText } from '../../base/text/printable-text.ts'
import type { FolderScan, ScannedFile } from '../../content/io/scan-folder.ts'
import { privateFolder } from '../../content/private-files.ts'
import { isHashed, viteHashOf } from '../../edge/sites/file-cache-control.ts'
import type { VersionFiles } from '../../edge/sites/missing-pages.ts'
import { readBuildRecord } from '../project/build-record.ts'
import { type Flaw, hasFile } from './flaw.ts'
import { referredAmong } from './referred-files.ts'

/** Files that the build of this command has not written. */
export interface Leftovers {
  /** Files that the output had before. */
  readonly removed: readonly string[]
  /** Removed files that an incremental build may have skipped. */
  readonly unexplained: readonly string[]
  /** Files that stay in a committed output, although git does not track them. */
  readonly untracked: readonly string[]
  /** Files of a kept output whose newer versions were undone. */
  readonly outdated: readonly string[]
}

const lossText = 'The site would lose files that the build has not written again'
const lossAdvice =
  'If the build relies on its earlier output, add "keepOutput": true to inxt.json: all files in that folder then ' +
  'stay, and are published. If it writes the whole site each time, add "keepOutput": false.'

/** Stops a version until `inxt.json` says whether its build is incremental. */
export class IncrementalQuestion extends Fault {
  constructor(paths: readonly string[]) {
    super('publish/stopped', printableText(`${lossText}: ${listed(paths)}`), {
      meaning: 'The build started with an empty output folder. If it is incremental, it has skipped them.',
      hint: lossAdvice,
    })
  }
}

const check = 'leftover-files'
const never = async () => false

/** `leftovers` is undefined if this command has not built the folder. */
export async function findLeftovers(
  folder: string,
  scan: FolderScan,
  leftovers?: Leftovers,
): Promise<Flaw[]> {
  if (leftovers === undefined) return findAbandonedBuild(folder, scan)
  const { removed, unexplained, untracked, outdated } = leftovers
  const referred = await referredAmong(
    removed.filter(path => !scan.files.has(path)),
    scan,
  )
  // Every change renames a file with a content hash.
  const isRenamed = (path: string) => isHashed(path.split('/')) || viteHashOf(path) !== undefined
  // A version needs its scripts, even if they have never been live.
  const needed = new Set(referred.filter(path => !path.endsWith('.html')))
  const loss = { check, what: lossText, advice: lossAdvice, isLoss: true } as const
  const others = unexplained.filter(path => !needed.has(path) && !isRenamed(path))
  const flaws: Flaw[] = [
    { ...loss, paths: others, isIn: mayHave },
    { ...loss, paths: unexplained.filter(path => needed.has(path)), isIn: async () => true, isCertain: true },
    {
      check,
      what: 'The version refers to files that the build no longer writes',
      paths: referred,
      advice: 'Remove the references.',
      isIn: never,
      isWarning: true,
    },
    {
      check,
      what: 'The output has files that neither git nor the build knows',
      paths: untracked.filter(path => scan.files.has(path)),
      advice: 'An interrupted preview may have left them. Remove them, or publish them after `git add`.',
      isIn: hasFile,
      isCertain: true,
      isTemporary: true,
    },
    {
      check,
      what: 'The build has skipped files whose newer versions were undone after a dry run or a failure',
      paths: outdated,
      advice: "Clear the build's cache once, such as its stamp files or tsconfig.tsbuildinfo.",
      isIn: never,
      isCertain: true,
      isTemporary: true,
    },
  ]
  return flaws.filter(flaw => flaw.paths?.length)
}

/** A version does not show the paths of its private files. */
async function mayHave(live: VersionFiles, path: string): Promise<boolean> {
  const has = async (one: string) => (await live.resolve(one)).kind !== 'missing'
  return (await has(path)) || (!/(^|\/)\./.test(path) && has(privateFolder))
}

async function findAbandonedBuild(folder: string, scan: FolderScan): Promise<Flaw[]> {
  const { aside, undoneAt } = await readBuildRecord(folder)
  const stop = (state: string, alternative: string): Flaw[] => {
    const advice = `Let \`inxt publish\` build it again, or ${alternative}.`
    return [{ check, what: `The last build of this folder ${state}`, advice, isIn: never, isCertain: true }]
  }
  if (aside !== undefined && existsSync(dirname(aside)))
    return stop('has not finished', `move ${relative('.', dirname(aside))} away, which has its earlier files`)
  const isOld = ({ content, source }: ScannedFile) =>
    content || Math.floor(statSync(source).ctimeMs) <= undoneAt!
  const isUndone = undoneAt !== undefined && [...scan.files.values()].every(isOld)
  return isUndone ? stop('was undone after a dry run or a failure', 'build it yourself') : []
}
