// The databases in a backup. Each becomes a file of SQL for `inxt db import`.

import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { pipeline } from 'node:stream/promises'
import { type SavedItem, type UnpackedBackup, unpackBackup } from '../../../cli/backups/unpacked-backup.ts'
import { extractDatabase } from '../service/io/database-files.ts'
import { exportText } from '../sqlite/exports.ts'

export const unpack = (file: string, _site: string, stack: AsyncDisposableStack) =>
  unpackBackup(file, false, stack)

export async function read(backup: UnpackedBackup, onlySite?: string): Promise<SavedItem[]> {
  const items: SavedItem[] = []
  const copy = join(backup.scratch.path, 'extracted.sqlite')
  for (const [site, log] of await backup.stores('databases')) {
    if (site !== (onlySite ?? site)) continue
    for (const name of await extractDatabase(log, '', copy)) {
      const extract: SavedItem['extract'] = async file => {
        await backup.scratch.requireRoom(log.bytes)
        await extractDatabase(log, name, copy)
        using database = new DatabaseSync(copy)
        await pipeline(exportText(database), createWriteStream(file))
        return { command: path => ['db', 'import', path, site, '--database', name, '--replace'] }
      }
      items.push({ name: `${site}/${name}`, extract })
    }
  }
  return items
}
