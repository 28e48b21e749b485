// Remembers which files of an output folder were written by builds. Without its record, no file counts as built.

import { hash } from 'node:crypto'
import { existsSync, lstatSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { cacheFolder } from '../../base/io/environment-variables.ts'
import { fileLimits, readTextFile, writeWhole } from '../../base/io/file.ts'
import { type Infer, parseJson } from '../../base/schema.ts'

const stampedFiles = v.array(v.object({ path: v.string(), stamp: v.string() }))

const buildRecord = v.object({
  files: stampedFiles,
  /** Whether a build has created the folder. */
  isCreated: v.optional(v.boolean()),
  /** Where the earlier output waits until the build is kept or undone. */
  aside: v.optional(v.string()),
  /** Files whose newer versions were undone, although the cache of an incremental build may describe them. */
  outdated: v.optional(stampedFiles),
  /** When the earlier output replaced that of a complete build, in ms since the epoch. */
  undoneAt: v.optional(v.number()),
  /** The environment that `files` were built for, if one was chosen. */
  env: v.optional(v.string()),
})

export type BuildRecord = Infer<typeof buildRecord>

/** Resolves the links of a path that may not exist yet. */
export function realFolder(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realFolder(dirname(resolve(path))), basename(path))
}

export const recordFolder = (folder: string): string =>
  join(cacheFolder(), 'builds', hash('sha256', realFolder(folder)).slice(0, 32))
const recordFile = (folder: string): string => join(recordFolder(folder), 'files.json')

/** Records that the cache has refused, by file. The checks of this publication still need them. */
const unwritten = new Map<string, BuildRecord>()

export async function readBuildRecord(folder: string): Promise<BuildRecord> {
  const file = recordFile(folder)
  const record = await readTextFile(file, fileLimits.large)
    .then(text => parseJson(buildRecord, text, 'config/invalid', file))
    .catch(withoutFault)
  return unwritten.get(file) ?? record ?? { files: [] }
}

/** A cache that cannot be written stops no build. */
export async function writeBuildRecord(folder: string, record: BuildRecord): Promise<void> {
  const file = recordFile(folder)
  unwritten.delete(file)
  const modes = { file: 0o600, folder: 0o700 }
  await writeWhole(file, JSON.stringify(record), modes).catch(() => unwritten.set(file, record))
}

/** Returns undefined if anything else has rebuilt the folder since. */
export async function recordedEnvironment(folder: string): Promise<string | undefined> {
  const { env, files } = await readBuildRecord(folder)
  const isUnchanged = () => files.every(({ path, stamp }) => hasStamp(join(folder, path), stamp))
  return env !== undefined && files.length > 0 && isUnchanged() ? env : undefined
}

/** The empty stamp stands for a missing file. A move between file systems rounds times to microseconds. */
export function hasStamp(path: string, stamp: string): boolean {
  const [size, at] = (stampOf(path) ?? '').split(' ')
  const [expectedSize, expectedAt] = stamp.split(' ')
  return size === expectedSize && Math.abs(Number(at ?? 0) - Number(expectedAt ?? 0)) < 0.1
}

/** Returns a text that changes when the file is edited, but not when it is moved. */
export function stampOf(path: string): string | undefined {
  try {
    const { size, mtimeMs } = lstatSync(path)
    return `${size} ${mtimeMs}`
  } catch {
    return undefined
  }
}
