// Notes at the first start which release a data folder comes from, and which versions release 0.4.0 served from it.

import { join } from 'node:path'
import { isFault, withoutFault } from '../../base/fault.ts'
import { fileLimits, readJson } from '../../base/io/file.ts'
import type { Log } from '../../base/io/log.ts'
import { parseRoots } from '../../content/io/pinned-roots-file.ts'
import { applicationsFileIn, type Kept } from '../../services/hosting/io/applications-file.ts'
import { readEarlierRelease, writeEarlierRelease } from '../../services/io/earlier-releases/folder-note.ts'
import { earlierFormatOf } from '../../services/io/folder-format.ts'
import { readSavedVersions } from '../content/follow-versions.ts'

/** Call it before the folder gets its new mark. */
export async function noteEarlierRelease(folder: string, log: Pick<Log, 'warn'>): Promise<void> {
  if (readEarlierRelease(folder) !== undefined) return
  const format = await earlierFormatOf(folder)
  const versions = format === 1 ? await servedVersions(folder) : { sites: [], roots: [] }
  await writeEarlierRelease(folder, { format, ...versions }).catch(error => {
    if (!isFault(error)) throw error
    log.warn({ what: error.message }, 'the versions of the earlier release get the current defaults')
  })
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
