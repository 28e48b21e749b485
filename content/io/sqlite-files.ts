// Recognises an SQLite database under any name, and the files beside it that hold its latest rows
// (https://sqlite.org/fileformat2.html).

import { closeSync, openSync, readSync } from 'node:fs'
import { statIfPossible } from '../../base/io/file.ts'

const header = Buffer.from('SQLite format 3\0')
/** A database consists of whole pages, so few files have to be opened. */
const pageBytesMin = 512
const companionEnding = /-(wal|shm|journal)$/

export function isSqliteFile(file: string, sizeBytes: number): boolean {
  if (isDatabase(file, sizeBytes)) return true
  if (!companionEnding.test(file)) return false
  const database = file.replace(companionEnding, '')
  const stats = statIfPossible(database)
  return stats?.isFile() === true && isDatabase(database, stats.size)
}

function isDatabase(file: string, sizeBytes: number): boolean {
  if (sizeBytes === 0 || sizeBytes % pageBytesMin !== 0) return false
  const start = Buffer.alloc(header.length)
  const descriptor = openSync(file, 'r')
  try {
    readSync(descriptor, start)
  } finally {
    closeSync(descriptor)
  }
  return start.equals(header)
}
