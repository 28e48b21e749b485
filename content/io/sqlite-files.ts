// Recognises an SQLite database under any name, with its logs and compressed copies
// (https://sqlite.org/fileformat2.html).

import { closeSync, openSync, readSync } from 'node:fs'
import { statIfPossible } from '../../base/io/file.ts'

export const sqliteHeader = Buffer.from('SQLite format 3\0')
/** A database consists of whole pages, so few files have to be read. */
const pageBytesMin = 512
/** Formats of maps, which are made to be handed out. */
const mapFormat = /\.(gpkg|mbtiles)$/i
/** SQLite's logs, and the copies that a build has compressed. */
const companionEnding = /(-(wal|shm|journal)|\.(br|gz|zst))$/
const databaseCopy = /\.(sqlite3?|db3?)(-(wal|shm|journal)|\.((tar\.)?(br|gz|bz2|xz|zst)|tgz|zip|7z))$/i

/** Whether the first bytes of such a file have to be compared with the header. */
export const mayBeDatabase = (path: string, sizeBytes: number): boolean =>
  sizeBytes > 0 && sizeBytes % pageBytesMin === 0 && !mapFormat.test(path)

export const isDatabaseCopy = (path: string): boolean => databaseCopy.test(path)

export function isSqliteFile(file: string, sizeBytes: number): boolean {
  if (isDatabaseCopy(file) || isDatabase(file, sizeBytes)) return true
  if (!companionEnding.test(file)) return false
  const database = file.replace(companionEnding, '')
  const stats = statIfPossible(database)
  return stats?.isFile() === true && isDatabase(database, stats.size)
}

function isDatabase(file: string, sizeBytes: number): boolean {
  if (!mayBeDatabase(file, sizeBytes)) return false
  const start = Buffer.alloc(sqliteHeader.length)
  const descriptor = openSync(file, 'r')
  try {
    readSync(descriptor, start)
  } finally {
    closeSync(descriptor)
  }
  return start.equals(sqliteHeader)
}
