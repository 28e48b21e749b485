// Brings a data folder to today's format, before anything else opens its files.

import { Fault, withoutFault } from '../base/fault.ts'
import { openDamagedFiles } from '../services/backups/io/watch-damage.ts'
import { folderFormat, readFormatMark, writeFormatMark } from '../services/io/folder-format.ts'
import type { Migration, OldFolder } from './migration.ts'

/** A missing or damaged mark can stand for any format. Fault edge/not-upgraded. */
export async function convertFolder(
  given: Omit<OldFolder, 'format' | 'damage'>,
  steps?: readonly Migration[],
): Promise<void> {
  const { folder, log } = given
  const mark = await readFormatMark(folder).catch(withoutFault)
  if (mark !== undefined && mark.version > folderFormat)
    return log.warn(
      { version: mark.version, known: folderFormat },
      'a newer version has written this data folder',
    )
  const format = mark?.convertingFrom ?? mark?.version
  if (format === folderFormat) return
  try {
    if (format !== undefined && mark?.version !== folderFormat) await writeFormatMark(folder, format)
    const old = { ...given, format, damage: await openDamagedFiles(given) }
    for (const step of steps ?? (await import('./index.ts')).migrations) await step(old)
    await writeFormatMark(folder)
  } catch (cause) {
    throw new Fault(
      'edge/not-upgraded',
      `the data in ${folder} cannot be converted: ${(cause as Error).message}`,
      {
        meaning: 'The edge does not start, because it would misread its data. Nothing is lost.',
        hint: 'Make sure that the disk is writable and has free space. The next start completes the conversion.',
        cause,
      },
    )
  }
}
