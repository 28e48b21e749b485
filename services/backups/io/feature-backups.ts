// What the features add to backups, beside their files in the data folder (data-files.ts).

import type { Settings } from '../../../config/all-settings.ts'
import * as features from '../../../features/backups.ts'
import type { SiteFiles } from '../../site-files.ts'
import type { AddFile, Manifest } from './archive.ts'

interface BackupPart {
  addVolumes?(add: AddFile, data: string): Promise<Manifest['volumes']>
  /** Returns the sites that have volumes on any machine. `roots` has the live version of each site. */
  sitesWithVolumes?(data: string, roots: ReadonlyMap<string, string>, files: SiteFiles): Promise<string[]>
  /** Completes the data folder of the unpacked archive in `stage`. */
  restore?(stage: string, manifest: Manifest, settings: Settings): Promise<void>
}

export const backupParts = Object.values<BackupPart>(features)
