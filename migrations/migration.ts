// One step of the conversion of a data folder.

import type { DamagedFiles } from '../base/io/damaged-files.ts'
import type { Log } from '../base/io/log.ts'

export interface OldFolder {
  /** Absolute path. Nothing else has a file of the folder open. */
  readonly folder: string
  readonly damage: DamagedFiles
  readonly log: Log
}

/** Finds its work in the files, so it can be interrupted and repeated, and changes nothing in today's data. */
export type Migration = (old: OldFolder) => Promise<void>
