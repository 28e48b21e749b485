// Notes at the first start which release a data folder comes from, and which versions release 0.4.0 served from it.

import { join } from 'node:path'
import { isFault, withoutFault } from '../../base/fault.ts'
import { deletedText } from '../../base/io/damaged-files.ts'
import { fileLimits, readJson } from '../../base/io/file.ts'
import { isInInventory } from '../../base/io/file-inventory.ts'
import type { Log } from '../../base/io/log.ts'
import { readState } from '../../base/io/state-file.ts'
import { parseRoots } from '../../content/io/pinned-roots-file.ts'
import { openDamagedFiles } from '../../services/backups/io/watch-damage.ts'
import { readSavedVersions } from '../../services/content/follow-versions.ts'
import { applicationsFileIn, type Kept } from '../../services/hosting/io/applications-file.ts'
import {
  noteFile,
  parseEarlierRelease,
  writeEarlierRelease,
} from '../../services/io/earlier-releases/folder-note.ts'
import { earlierFormatOf } from '../../services/io/folder-format.ts'

/** Call it before the folder gets its new mark. A lost note is marked as damage, and replaced by a guess. */
export async function noteEarlierRelease(folder: string, log: Pick<Log, 'warn'>): Promise<void> {
  try {
    const damage = await openDamagedFiles({ folder, log })
    if (await readState(join(folder, noteFile), parseEarlierRelease, damage)) return
    if (isInInventory(folder, noteFile)) await damage.setAside(noteFile, deletedText)
    const format = await earlierFormatOf(folder)
    const versions = format === 1 ? await servedVersions(folder) : { sites: [], roots: [] }
    await writeEarlierRelease(folder, { format, isNew: format === 0, ...versions })
  } catch (error) {
    if (!isFault(error)) throw error
    log.warn({ what: error.message }, 'the versions of the earlier release get the current defaults')
  }
}

/** Skips damaged files, which their own parts report. */
async function servedVersions(folder: string): Promise<{ sites: string[]; roots: string[] }> {
  const live = await readSavedVersions(folder)
  const pinned = await readJson(join(folder, 'sites.json'), fileLimits.large)
    .then(parseRoots)
    .catch(withoutFault)
  const hosted = await readJson(applicationsFileIn(join(folder, 'hosting')), fileLimits.large).catch(
    withoutFault,
  )
  const applications = (hosted as Kept | undefined)?.proven ?? []
  return {
    sites: [...live.map(([label]) => label), ...applications.map(({ name }) => name)],
    roots: [...live.map(([, { root }]) => root), ...(pinned ?? []), ...applications.map(({ root }) => root)],
  }
}
