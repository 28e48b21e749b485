// Remembers which files of an output folder were written by builds. Without its record, no file counts as built.

import { hash } from 'node:crypto'
import { existsSync, lstatSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { cacheFolder } from '../../base/io/environment-variables.ts'
import { fileLimits, readTextFile, writeWhole } from '../../base/io/file.ts'
import { type Infer, parseJson } from '../../base/schema.ts'
import { currentBranch } from './git-checkout.ts'

/** Branch of a build that is not for the live site. */
const draft = v.optional(v.string())
const builtFile = v.object({
  path: v.string(),
  stamp: v.string(),
  draft,
  /** Git branch of the build, unless that was the default branch and for the live site. */
  checkout: v.optional(v.string()),
  /** False if a build only changed the file, which may then be somebody's only copy. */
  isCreated: v.boolean(),
})
const buildRecord = v.object({
  files: v.array(builtFile),
  leftovers: v.array(v.object({ path: v.string(), stamp: v.string() })),
  unfinished: v.optional(v.object({ draft, startedAt: v.number() })),
  /** Folder of the project. */
  base: v.optional(v.string()),
})

export type BuiltFile = Infer<typeof builtFile>
export type BuildRecord = Infer<typeof buildRecord>

/** Resolves the links of a path that may not exist yet. */
export function realFolder(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realFolder(dirname(resolve(path))), basename(path))
}

export const recordFolder = (folder: string): string =>
  join(cacheFolder(), 'builds', hash('sha256', realFolder(folder)).slice(0, 32))
const recordFile = (folder: string): string => join(recordFolder(folder), 'files.json')

export async function readBuildRecord(folder: string): Promise<BuildRecord> {
  const file = recordFile(folder)
  const record = await readTextFile(file, fileLimits.large)
    .then(text => parseJson(buildRecord, text, 'config/invalid', file))
    .catch(withoutFault)
  return record ?? { files: [], leftovers: [] }
}

export function writeBuildRecord(folder: string, record: BuildRecord): Promise<void> {
  return writeWhole(recordFile(folder), JSON.stringify(record), { file: 0o600, folder: 0o700 })
}

/** Returns a text that changes with each write, also one that keeps the modification time. */
export function stampOf(path: string): string | undefined {
  try {
    const { size, mtimeMs, ctimeMs } = lstatSync(path)
    return `${size} ${mtimeMs} ${ctimeMs}`
  } catch {
    return undefined
  }
}

export interface Leftovers {
  /** Paths that the last build did not write. */
  readonly unwritten: string[]
  /** Paths whose content was built on another branch than the current one. */
  readonly previewed: string[]
}

/** Leaves out the files that have changed since, as in a build outside INXT. */
export async function leftoversIn(folder: string): Promise<Leftovers> {
  const { files, leftovers, base = folder } = await readBuildRecord(folder)
  const unchanged = (list: typeof leftovers) =>
    list.flatMap(({ path, stamp }) => (stampOf(join(folder, path)) === stamp ? path : []))
  const drafts = files.filter(({ checkout }) => checkout !== undefined)
  const branch = drafts.length > 0 ? await currentBranch(base) : undefined
  const previewed = new Set(unchanged(drafts.filter(({ checkout }) => checkout !== branch)))
  return { unwritten: unchanged(leftovers).filter(path => !previewed.has(path)), previewed: [...previewed] }
}
