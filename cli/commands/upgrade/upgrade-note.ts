// What an edge keeps in its data folder for the next upgrade, and for the way back from the last one.

import { join } from 'node:path'
import * as v from 'valibot'
import { withoutFault } from '../../../base/fault.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { type Infer, wholeNumber } from '../../../base/schema.ts'

/** Backups leave out names that begin with `.backup-`. */
export const upgradeFolderName = '.backup-upgrade'

export function upgradePaths(data: string) {
  const folder = join(data, upgradeFolderName)
  return {
    folder,
    note: join(folder, 'note.json'),
    /** The data as the earlier release left it. */
    saved: join(folder, 'before'),
    /** The name of `saved` while it is deleted. */
    outdated: join(folder, 'outdated'),
    /** The name of `saved` while its files are moved back. */
    restoring: join(folder, 'restoring'),
    /** The newer files, while they are moved aside. */
    replaced: join(folder, 'replaced'),
    /** Why a release has failed. Every release empties this folder at its start, so going back deletes the file. */
    failure: join(data, 'blocks', 'half', 'failed-upgrade.json'),
  }
}

const tested = v.object({ works: v.boolean(), what: v.string() })
const noteSchema = v.object({
  version: v.literal(1),
  /** The last release that has served from the folder. */
  release: v.string(),
  sandbox: v.optional(v.object({ functions: tested, stores: tested })),
  /** The version of the kernel under which `sandbox` was found. */
  kernel: v.optional(v.string()),
  /** A release that has started since, and has no result yet. */
  starting: v.optional(v.string()),
  /** Whether a release has converted the data since. */
  isConverted: v.optional(v.boolean()),
  saved: v.optional(v.object({ release: v.string(), format: wholeNumber, createdAt: v.string() })),
})
export type UpgradeNote = Omit<Infer<typeof noteSchema>, 'version'>

/** The start of such a release is no upgrade: going back needs no test, and must not replace the saved data. */
export const hasServed = (note: UpgradeNote, release: string): boolean =>
  [note.release, note.saved?.release].includes(release)

/** A start may also have deleted an old copy without making a new one. */
export const hasSavedSince = (before: UpgradeNote | undefined, now: UpgradeNote | undefined): boolean =>
  now?.saved !== undefined && now.saved.createdAt !== before?.saved?.createdAt

const failureSchema = v.object({ release: v.string(), what: v.string(), failedAt: wholeNumber })
type UpgradeFailure = Infer<typeof failureSchema>

/** Returns undefined for a missing or damaged file. */
async function readOptional<S extends v.GenericSchema>(schema: S, file: string) {
  const parsed = v.safeParse(schema, await readJson(file).catch(withoutFault))
  return parsed.success ? parsed.output : undefined
}

export const readNote = (data: string): Promise<UpgradeNote | undefined> =>
  readOptional(noteSchema, upgradePaths(data).note)

/** Faults: store/full, state/unwritten. */
export const writeNote = (data: string, note: UpgradeNote): Promise<void> =>
  writeWhole(upgradePaths(data).note, JSON.stringify({ ...note, version: 1 }), { folder: 0o700 })

export const readFailure = (data: string): Promise<UpgradeFailure | undefined> =>
  readOptional(failureSchema, upgradePaths(data).failure)

/** Faults: store/full, state/unwritten. */
export const writeFailure = (data: string, failure: UpgradeFailure): Promise<void> =>
  writeWhole(upgradePaths(data).failure, JSON.stringify(failure))
