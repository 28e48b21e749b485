// Reads the tables of `gravity.db`, the SQLite database in an export of Pi-hole 6.
//
// The file is not trusted (sqlite.org/security.html). Views and generated columns could run any query, so only
// ordinary tables are read.

import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Fault } from '../../../base/fault.ts'
import { gravityTables } from '../pi-hole-groups.ts'

const rowsMax = 500_000
const charactersMax = 64 * 1024 * 1024

/** Returns the rows by the name of their table. `place` names the file in errors. Fault config/unreadable. */
export async function readGravity(bytes: Uint8Array, place: string): Promise<Record<string, unknown[]>> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-import-'))
  try {
    const file = join(folder.path, 'gravity.db')
    await writeFile(file, bytes)
    using database = new DatabaseSync(file, { readOnly: true })
    database.exec('PRAGMA trusted_schema = OFF; PRAGMA cell_size_check = ON')
    return Object.fromEntries(gravityTables.map(table => [table, rowsOf(database, table)]))
  } catch (cause) {
    throw new Fault('config/unreadable', `${place}: ${(cause as Error).message}`, {
      cause,
      hint: 'Export the archive again in Pi-hole, under Settings > Teleporter.',
    })
  }
}

function rowsOf(database: DatabaseSync, table: string): unknown[] {
  const [found] = database.prepare(`PRAGMA main.table_list("${table}")`).all()
  if (found === undefined) throw new Error(`the table ${table} is missing`)
  const isOrdinary =
    found['type'] === 'table' &&
    database
      .prepare(`PRAGMA table_xinfo("${table}")`)
      .all()
      .every(column => column['hidden'] === 0)
  if (!isOrdinary) throw new Error(`${table} is not an ordinary table`)
  const rows: unknown[] = []
  let charactersLeft = charactersMax
  for (const row of database.prepare(`SELECT * FROM "${table}"`).iterate()) {
    for (const value of Object.values(row))
      charactersLeft -= typeof value === 'string' || value instanceof Uint8Array ? value.length : 8
    if (rows.push(row) > rowsMax || charactersLeft < 0) throw new Error(`the table ${table} is too large`)
  }
  return rows
}
