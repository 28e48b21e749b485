// Applies migrations, and lists them in the table that Wrangler uses, so that an imported database knows its own.

import type { MigrationState, Operations } from '../../../services/key-value/api/database-operations.ts'
import { digestOf, digestsMax } from '../../../services/key-value/api/migration-digest.ts'
import { errorText, SqlError } from './sql-error.ts'
import { quotedName, turnsOffForeignKeys } from './sql-text.ts'
import type { WorkingCopy } from './working-copy.ts'

type Input = Operations['migrate']['input']

export function planMigrations({ sqlite }: WorkingCopy, { table, files, rule }: Input): MigrationState {
  const namesIn = (sql: string): string[] =>
    sqlite
      .prepare(sql)
      .all()
      .map(row => `${row['name']}`)
  const tables = namesIn("SELECT name FROM sqlite_schema WHERE type = 'table'")
  const isList = (name: string): boolean => name.toLowerCase() === table.toLowerCase()
  const applied = new Set(tables.some(isList) ? namesIn(`SELECT name FROM ${quotedName(table)}`) : [])
  const names = new Set(files.map(({ name }) => name))
  const pending = [...names.difference(applied)]
  const isEmpty = applied.size === 0 && tables.every(name => isList(name) || /^(sqlite|_cf)_/.test(name))
  const isContinued = applied.size > 0 && applied.isSubsetOf(names)
  const isAllowed = rule === 'always' || isEmpty || (rule === 'if-continued' && isContinued)
  return { pending, isDue: pending.length > 0 && isAllowed }
}

export function applyMigrations(copy: WorkingCopy, input: Input, addedPagesMax: number): MigrationState {
  const state = planMigrations(copy, input)
  if (!state.isDue) return state
  const files = input.files.filter(({ name }) => state.pending.includes(name))
  // Drizzle and Prisma change a table by copying and dropping it, which would delete the rows that refer to it. A new
  // database has none to lose, and its other migrations may count on foreign keys.
  const groups: { readonly keepsRows: boolean; readonly files: (typeof files)[number][] }[] = []
  for (const file of files) {
    const keepsRows = copy.pageCount > 1 && turnsOffForeignKeys(file.sql)
    if (groups.at(-1)?.keepsRows !== keepsRows) groups.push({ keepsRows, files: [] })
    groups.at(-1)!.files.push(file)
  }
  // SQLite switches foreign keys only between transactions. The store gets the pages of all of them or of none.
  const pagesMax = copy.pageCount + addedPagesMax
  for (const group of groups) {
    const run = (): void => runFiles(copy, quotedName(input.table), group.files)
    if (group.keepsRows) copy.withoutForeignKeys(pagesMax - copy.pageCount, run)
    else copy.inTransaction(pagesMax - copy.pageCount, run)
  }
  return state
}

/** Returns what the restore point before these migrations says of them. */
export function describeApplied({ files }: Input, { pending }: MigrationState) {
  const applied = files.filter(({ name }) => pending.includes(name))
  return { detail: pending.join(', ').slice(0, 200), digests: applied.slice(-digestsMax).map(digestOf) }
}

function runFiles(copy: WorkingCopy, table: string, files: Input['files']): void {
  copy.runScript(`CREATE TABLE IF NOT EXISTS ${table} (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE,
    applied_at TIMESTAMP DEFAULT CURRENT_TIMESTAMP NOT NULL)`)
  for (const { name, sql } of files) {
    try {
      copy.runScript(sql)
      copy.runScript(`INSERT INTO ${table} (name) VALUES ('${name.replaceAll("'", "''")}')`)
    } catch (error) {
      throw new SqlError(`the migration ${name} failed, so none was applied: ${errorText(error)}`, {
        cause: error,
      })
    }
  }
}
