// DELETE and UPDATE with ORDER BY and LIMIT (sqlite.org/lang_delete.html, §4). D1 has these clauses, but Node.js builds
// SQLite without them, so a subquery selects the rows.

import type { DatabaseSync } from 'node:sqlite'
import { leadingWords, outerTokens, quotedName, withNumberedParameters } from './sql-text.ts'

export const mayLimitWrites = (sql: string): boolean =>
  /\blimit\b/i.test(sql) && /\b(delete|update)\b/i.test(sql)

/** Rewrites the first statement of the text if it has such clauses. */
export function withoutWriteLimit(sqlite: DatabaseSync, sql: string): string {
  if (!/^(DELETE|UPDATE|WITH)$/.test(leadingWords(sql, 1)) || !mayLimitWrites(sql)) return sql
  const end = outerTokens(sql).find(({ word }) => word === ';')?.at ?? sql.length
  // RETURNING moves behind LIMIT, and both may have parameters.
  const rewritten = rewrite(sqlite, withNumberedParameters(sql.slice(0, end)))
  return rewritten === undefined ? sql : rewritten + sql.slice(end)
}

function rewrite(sqlite: DatabaseSync, sql: string): string | undefined {
  const tokens = outerTokens(sql)
  const words = tokens.map(({ word }) => word)
  const first = (...wanted: string[]): number => words.findIndex(word => wanted.includes(word))
  const verb = words[0] === 'WITH' ? first('DELETE', 'UPDATE', 'SELECT', 'INTO') : 0
  if (!['DELETE', 'UPDATE'].includes(words[verb] ?? '') || !words.includes('LIMIT')) return undefined
  const table = verb + (words[verb] === 'DELETE' ? 2 : words[verb + 1] === 'OR' ? 3 : 1)
  const isJoin = words.some((word, i) => i > table && word === 'FROM' && words[i - 1] !== 'DISTINCT')
  // Each clause ends where the next begins, so one that is missing is empty.
  const set = first('SET', 'WHERE', 'RETURNING', 'ORDER', 'LIMIT')
  const where = first('WHERE', 'RETURNING', 'ORDER', 'LIMIT')
  const returning = first('RETURNING', 'ORDER', 'LIMIT')
  const order = first('ORDER', 'LIMIT')
  if (isJoin || set <= table || words.includes(')')) return undefined
  // A line break ends a comment.
  const text = (from: number, to: number): string => `${sql.slice(tokens[from]?.at, tokens[to]?.at)}\n`
  const name = words[table + 1] === '.' ? table + 2 : table
  const key = rowKeyOf(sqlite, text(name, name + 1))
  const rows = `SELECT ${key} FROM ${text(table, set)}${text(where, returning)}${text(order, words.length)}`
  return `${text(0, where)}WHERE (${key}) IN (${rows}) ${text(returning, order)}`
}

function rowKeyOf(sqlite: DatabaseSync, table: string): string {
  try {
    sqlite.prepare(`SELECT _rowid_ FROM ${table}`)
    return '_rowid_'
  } catch (error) {
    // A table WITHOUT ROWID has a primary key.
    const key = sqlite
      .prepare(`PRAGMA table_info(${table})`)
      .all()
      .filter(column => column['pk'] !== 0)
    if (key.length === 0) throw error
    return key.map(column => quotedName(`${column['name']}`)).join()
  }
}
