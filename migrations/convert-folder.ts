// Brings a data folder to today's format, before anything else opens its files.

import { Fault, withoutFault } from '../base/fault.ts'
import type { Log } from '../base/io/log.ts'
import { openDamagedFiles } from '../services/backups/io/watch-damage.ts'
import { folderFormat, readFormatMark, writeFormatMark } from '../services/io/folder-format.ts'
import type { Migration } from './migration.ts'

/** A missing or damaged mark can stand for any format. Fault edge/not-upgraded. */
export async function convertFolder(folder: string, log: Log, steps?: readonly Migration[]): Promise<void> {
  const mark = await readFormatMark(folder).catch(withoutFault)
  if (mark !== undefined && mark.version > folderFormat)
    return log.warn(
      { version: mark.version, known: folderFormat },
      'a newer version has written this data folder',
    )
  if (mark?.version === folderFormat && !mark.isConverting) return
  try {
    if (mark !== undefined && !mark.isConverting) await writeFormatMark(folder, { isConverting: true })
    const damage = await openDamagedFiles({ folder, log })
    for (const step of steps ?? (await import('./index.ts')).migrations) await step({ folder, damage, log })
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
