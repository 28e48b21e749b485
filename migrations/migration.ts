// One step of the conversion of a data folder.

import type { DamagedFiles } from '../base/io/damaged-files.ts'
import type { Log } from '../base/io/log.ts'
import type { Settings } from '../config/all-settings.ts'

export interface OldFolder {
  /** Absolute path. Nothing else has a file of the folder open. */
  readonly folder: string
  /** The version in its mark; undefined if that was missing or damaged, as in a new folder. */
  readonly format: number | undefined
  readonly settings: Settings
  /** The settings that the operator has given. */
  readonly names?: ReadonlySet<string>
  readonly damage: DamagedFiles
  readonly log: Log
}

/** Finds its work in the files, so it can be interrupted and repeated, and changes nothing in today's data. */
export type Migration = (old: OldFolder) => Promise<void>
