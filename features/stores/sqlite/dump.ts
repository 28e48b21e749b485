// Writes a database as SQL, which `inxt db import`, Wrangler and the program sqlite3 can load.

import type { DatabaseSync } from 'node:sqlite'
import { sqliteLimits } from '../api/database-limits.ts'
import { contentlessRows } from './contentless-rows.ts'
import { quotedName } from './sql-text.ts'

interface Item {
  readonly name: string
  readonly type: string
  readonly sql: string
}

/**
 * Rows share a statement, because the names of their columns would make an export too large for an import. These keep
 * it within D1's limits for its bytes and its instructions.
 */
const insertLengthMax = 25_000
const insertValuesMax = 1000

/** Yields statements. All tables come first, because a row may refer to any of them, and triggers come last. */
export function* dump(sqlite: DatabaseSync): Generator<string> {
  const items = sqlite
    .prepare(`SELECT name, type, sql FROM sqlite_schema WHERE sql NOT NULL AND name NOT GLOB 'sqlite_*'
      AND name NOT IN (SELECT name FROM pragma_table_list WHERE type = 'shadow') ORDER BY rowid`)
    .all() as unknown as Item[]
  const ofType = (wanted: string): Item[] => items.filter(({ type }) => type === wanted)
  // The text of a view or an index may end with a comment.
  const definitions = (type: string): string[] =>
    ofType(type).map(({ sql }) => (/--[^\n]*$/.test(sql.slice(-1000)) ? `${sql}\n;` : `${sql};`))
  const rebuilt: string[] = []
  yield* ['PRAGMA defer_foreign_keys=TRUE;', ...definitions('table'), ...definitions('index')]
  for (const { name, sql } of ofType('table')) {
    const module = /^CREATE VIRTUAL TABLE\s[\s\S]*?\bUSING\s+\W?(\w+)/i.exec(sql)?.[1]?.toLowerCase()
    const content = module === 'fts5' ? /[(,]\s*content\s*=\s*(''|""|[,)])?/i.exec(sql) : null
    if (content?.[1]) {
      const columns = sqlite
        .prepare('SELECT name FROM pragma_table_info(?)')
        .all(name)
        .map(column => `${column['name']}`)
      yield* insertsOf(
        name,
        ['rowid', ...columns.map(quotedName)],
        contentlessRows(sqlite, name, sql, columns),
      )
    } else if (content)
      rebuilt.push(`INSERT INTO ${quotedName(name)} (${quotedName(name)}) VALUES('rebuild');`)
    else if (module !== 'fts5vocab') yield* rowsOf(sqlite, name)
  }
  if (sqlite.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'sqlite_sequence'").get() !== undefined) {
    const counters = [...rowsOf(sqlite, 'sqlite_sequence')]
    if (counters.length > 0) yield* ['DELETE FROM sqlite_sequence;', ...counters]
  }
  yield* [...definitions('view'), ...rebuilt, ...definitions('trigger')]
}

function* rowsOf(sqlite: DatabaseSync, table: string): Generator<string> {
  const all = sqlite.prepare('SELECT name, type, pk, hidden FROM pragma_table_xinfo(?)').all(table)
  const columns = all.filter(({ hidden }) => hidden === 0).map(({ name }) => quotedName(`${name}`))
  const { wr, type } = sqlite.prepare('SELECT wr, type FROM pragma_table_list(?)').get(table)!
  const keys = all.filter(({ pk }) => pk !== 0)
  const isKeyRowId = keys.length === 1 && `${keys[0]!['type']}`.toUpperCase() === 'INTEGER'
  const isTree = type === 'virtual' && all.every(({ hidden }) => hidden === 0)
  const hasRoom = columns.length < sqliteLimits.column && !columns.some(name => /^"rowid"$/i.test(name))
  // Programs and full-text indexes refer to rows by these numbers.
  if (!wr && !isKeyRowId && !isTree && hasRoom && table !== 'sqlite_sequence') columns.unshift('rowid')
  const select = sqlite.prepare(`SELECT ${columns} FROM ${quotedName(table)}`)
  select.setReturnArrays(true)
  select.setReadBigInts(true)
  yield* insertsOf(table, columns, select.iterate() as unknown as Iterable<unknown[]>)
}

function* insertsOf(
  table: string,
  columns: readonly string[],
  values: Iterable<unknown[]>,
): Generator<string> {
  const insert = (rows: string[]) =>
    `INSERT INTO ${quotedName(table)} (${columns}) VALUES\n${rows.join(',\n')};`
  let rows: string[] = []
  let length = 0
  for (const row of values) {
    const text = `(${row.map(literal)})`
    const isFull = length + text.length > insertLengthMax || rows.length * columns.length >= insertValuesMax
    if (isFull && rows.length > 0) {
      yield insert(rows)
      rows = []
      length = 0
    }
    rows.push(text)
    length += text.length
  }
  if (rows.length > 0) yield insert(rows)
}

function literal(value: unknown): string {
  if (value instanceof Uint8Array) return `X'${Buffer.from(value).toString('hex')}'`
  if (typeof value === 'string')
    return value.includes('\0')
      ? `CAST(${literal(Buffer.from(value))} AS TEXT)`
      : `'${value.replaceAll("'", "''")}'`
  if (typeof value !== 'number') return value === null ? 'NULL' : `${value}`
  if (!Number.isFinite(value)) return value > 0 ? '9e999' : '-9e999'
  return /^-?\d+$/.test(`${value}`) ? `${value}.0` : `${value}`
}
