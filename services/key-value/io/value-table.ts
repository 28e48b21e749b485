// The table of values.sqlite, and the checks of its rows. SQLite itself notices no changed byte within a value.

import type { DatabaseSync, SQLOutputValue } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import {
  checkStructure,
  DatabaseDamage,
  type DatabaseOptions,
  openDatabase,
} from '../../../base/io/database.ts'
import { inSlice } from '../../../base/io/yield.ts'
import { isCachedSpace } from '../value-spaces.ts'

export type Row = Readonly<Record<string, SQLOutputValue>>

/** A new layout uses a new table name. */
const schema = `
  CREATE TABLE IF NOT EXISTS value1 (
    site TEXT NOT NULL, key BLOB NOT NULL, value BLOB, metadata TEXT, expires REAL, version REAL NOT NULL,
    PRIMARY KEY (site, key)
  ) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS value1_expires ON value1 (expires) WHERE expires IS NOT NULL;
`
const columns = ['site', 'key', 'value', 'metadata', 'expires', 'version']

export const insertValue = 'INSERT INTO value1 VALUES (?, ?, ?, ?, ?, ?, ?)'

/** Faults: those of `openDatabase`. */
export function openValueTable(options: Omit<DatabaseOptions, 'schema'>): Promise<DatabaseSync> {
  return openDatabase({
    ...options,
    schema,
    mayLoseLatest: true,
    isVerifiedLater: true,
    prepare: addChecksums,
  })
}

/** Rows of release 0.4.0 have no checksum. Backups have them too, and are read without a conversion. */
function addChecksums(database: DatabaseSync): void {
  if (database.prepare('PRAGMA table_info(value1)').all().length === columns.length)
    database.exec('ALTER TABLE value1 ADD COLUMN crc32 INTEGER')
  database.prepare(`SELECT ${columns}, crc32 FROM value1`)
}

/** Covers the space, the key, the value and the version, which SQLite returns exactly as they were written. */
export function checksumOf([site, key, value, , , version]: readonly unknown[]): number {
  let sum = crc32(`${site} ${version} ${value === null}`)
  for (const bytes of [key, value])
    if (bytes instanceof Uint8Array && bytes.length > 0) sum = crc32(bytes, sum)
  return sum
}

/** Throws `DatabaseDamage`. */
export function checkValueRow(row: Row): Row {
  const isTyped =
    typeof row['site'] === 'string' && row['key'] instanceof Uint8Array && row['version'] !== null
  if (isTyped && (row['crc32'] === null || row['crc32'] === checksumOf(columns.map(name => row[name]))))
    return row
  throw new DatabaseDamage('the checksum of a value is wrong')
}

/** Reads the rows one by one, except those of caches. Throws an error for which `isDamage` holds. */
export async function verifyValueTable(database: DatabaseSync, isSmall: boolean): Promise<void> {
  // Cached pages would hide damage on the disk.
  database.exec('PRAGMA shrink_memory')
  if (isSmall) checkStructure(database)
  const nextKey = database.prepare(
    'SELECT * FROM value1 WHERE (site, key) > (?, ?) ORDER BY site, key LIMIT 1',
  )
  const nextSpace = database.prepare('SELECT * FROM value1 WHERE site > ? ORDER BY site, key LIMIT 1')
  for (let row = nextSpace.get(''); row !== undefined;) {
    const space = `${checkValueRow(row)['site']}`
    await inSlice()
    if (!database.isOpen) return
    row = isCachedSpace(space) ? nextSpace.get(space) : nextKey.get(space, row['key']!)
  }
}
