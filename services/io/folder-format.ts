// The format of a data folder: one mark for all files in it that have none of their own, such as blocks, the identity
// and encrypted certificates. docs/reference/files.md lists the formats.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { readJson, writeWhole } from '../../base/io/file.ts'
import type { Log } from '../../base/io/log.ts'
import { programVersion } from '../../base/io/version.ts'
import packageJson from '../../package.json' with { type: 'json' }
import { readEarlierRelease } from './earlier-releases/folder-note.ts'

/** Raised whenever the previous release must not run on the data. `inxt edge upgrade` reads it from package.json. */
export const folderFormat = packageJson.dataFormat

/** Returns 1 without a mark, which release 0.1.0 did not write. Fault state/broken. */
export async function formatOfFolder(folder: string): Promise<number> {
  const file = join(folder, 'format.json')
  const mark = await readJson(file).then(json => (json === undefined ? { version: 1 } : json), withoutFault)
  const { version } = (mark ?? {}) as { version?: unknown }
  if (typeof version === 'number') return version
  throw new Fault('state/broken', `${file} does not specify a format`, {
    hint: 'Restart the edge, which writes it again.',
  })
}

/** Returns the format in which the first release after 0.5.0 found the folder, or will find it; 0 without a mark. */
export async function earlierFormatOf(folder: string): Promise<number> {
  const noted = readEarlierRelease(folder)
  if (noted !== undefined) return noted.format
  if (!existsSync(join(folder, 'format.json'))) return 0
  return (await formatOfFolder(folder).catch(withoutFault)) ?? folderFormat
}

/** Whether a release after 0.7.0 has created the folder, or will create it. */
export function isNewFolder(folder: string): boolean {
  const noted = readEarlierRelease(folder)
  return noted === undefined ? !existsSync(join(folder, 'format.json')) : noted.isNew === true
}

/**
 * Writes the mark if it is missing or older. `inxt edge` has saved older data by then, and has refused newer data.
 */
export async function markFolder(folder: string, log: Pick<Log, 'warn'>): Promise<void> {
  const file = join(folder, 'format.json')
  try {
    // A damaged mark is written again.
    const mark = await readJson(file).catch(error => {
      if (!isFault(error, 'state/broken')) throw error
      return undefined
    })
    const { version } = (mark ?? {}) as { version?: unknown }
    if (version === folderFormat) return
    if (typeof version === 'number' && version > folderFormat) {
      log.warn({ version, known: folderFormat }, 'a newer version has written this data folder')
      return
    }
    await writeWhole(
      file,
      `${JSON.stringify({ version: folderFormat, writtenBy: programVersion().version })}\n`,
    )
  } catch (error) {
    if (!isFault(error)) throw error
    log.warn({ what: error.message }, 'the format of the data folder is not marked')
  }
}
