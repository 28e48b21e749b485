// Runs the queries of a D1 binding, and writes their results as JSON.

import type { SQLInputValue, StatementSync } from 'node:sqlite'
import type { Query } from '../../../services/key-value/api/database-operations.ts'
import { messageBytesMax, pageBytes, queryBytesMax } from '../api/database-limits.ts'
import { withoutWriteLimit } from './limited-writes.ts'
import { SqlError } from './sql-error.ts'
import { fromFirstStatement, parametersOf } from './sql-text.ts'
import type { WorkingCopy } from './working-copy.ts'

interface Prepared {
  readonly statement: StatementSync
  readonly parameters: readonly (string | undefined)[]
  readonly columns: readonly string[]
  /** Remaining statements of the same SQL text. */
  readonly rest: string
}

const preparedMax = 200
const noTransactions = 'To execute a transaction, please use batch(): BEGIN TRANSACTION is not authorized'

export class Queries {
  readonly #copy: WorkingCopy
  readonly #prepared = new Map<string, Prepared>()
  #generation = 0
  /** Bytes left for the response. */
  #roomBytes = 0

  constructor(copy: WorkingCopy) {
    this.#copy = copy
  }

  /** Call it in a transaction. */
  run(input: unknown, asObjects: boolean): string {
    const all = [input].flat()
    if (!all.every(isQuery)) throw new SqlError('the request is not a list of queries')
    const queries = all.filter(({ sql }) => fromFirstStatement(sql) !== '')
    if (queries.length === 0) throw new SqlError('No SQL statements detected.')
    this.#roomBytes = messageBytesMax
    return `[${queries.map(query => this.#result(query, asObjects))}]`
  }

  #result(query: Query, asObjects: boolean): string {
    const { sql } = query
    if (Buffer.byteLength(sql) > queryBytesMax) throw new SqlError('statement too long: SQLITE_TOOBIG')
    if (sql.includes('\0')) throw new SqlError('the SQL contains a zero byte')
    const before = this.#counters()
    const startedAt = performance.now()
    const { columns, rows } = this.#copy.asSite('query', () => this.#rows(query, asObjects))
    const duration = performance.now() - startedAt
    const after = this.#counters()
    const changes = after.changes - before.changes
    const meta = JSON.stringify({
      served_by: 'inxt',
      served_by_primary: true,
      total_attempts: 1,
      timings: { sql_duration_ms: duration },
      duration,
      changes,
      last_row_id: after.rowId,
      changed_db: changes > 0 || after.rowId !== before.rowId || after.pages !== before.pages,
      size_after: after.pages * pageBytes,
      // node:sqlite does not tell how many rows a statement has visited.
      rows_read: rows.length,
      rows_written: changes,
    })
    const names = this.#counted(JSON.stringify(columns))
    const results = asObjects ? `[${rows}]` : `{"columns":${names},"rows":[${rows}]}`
    return `{"success":true,"results":${results},"meta":${this.#counted(meta)}}`
  }

  #rows({ sql, params: given, isExact }: Query, asObjects: boolean) {
    const params = given ?? []
    let prepared = this.#prepare(fromFirstStatement(sql))
    for (; prepared.rest !== ''; prepared = this.#prepare(prepared.rest)) {
      if (prepared.parameters.length > 0)
        throw new SqlError(
          'When executing multiple SQL statements in a single call, only the last statement can have parameters.',
        )
      for (const _ of prepared.statement.iterate());
    }
    const { statement, parameters, columns } = prepared
    if (params.length !== parameters.length)
      throw new SqlError('Wrong number of parameter bindings for SQL query.')
    const values = params.map(value => (Array.isArray(value) ? Buffer.from(value) : value) as SQLInputValue)
    const named = Object.fromEntries(parameters.flatMap((name, i) => (name ? [[name, values[i]!]] : [])))
    const rows: string[] = []
    for (const found of statement.iterate(named, ...values.filter((_, i) => !parameters[i]))) {
      const row = (found as unknown as unknown[]).map(isExact ? exactValue : jsonValue)
      const shaped = asObjects ? Object.fromEntries(columns.map((name, i) => [name, row[i]])) : row
      rows.push(this.#counted(JSON.stringify(shaped)))
    }
    return { columns, rows }
  }

  /** A prepared statement keeps its list of columns, so none is kept across a change of the schema. */
  #prepare(sql: string): Prepared {
    const { sqlite, generation } = this.#copy
    if (generation !== this.#generation || this.#prepared.size >= preparedMax) this.#prepared.clear()
    this.#generation = generation
    const known = this.#prepared.get(sql)
    if (known !== undefined) return known
    if (/^(begin|commit|end|rollback|savepoint|release)\b/i.test(sql)) throw new SqlError(noTransactions)
    const text = withoutWriteLimit(sqlite, sql)
    const statement = sqlite.prepare(text)
    statement.setReturnArrays(true)
    statement.setReadBigInts(true)
    statement.setAllowBareNamedParameters(false)
    const { sourceSQL: own } = statement
    const columns = statement.columns().map(({ name }) => name)
    const rest = fromFirstStatement(text.slice(own.length))
    const prepared = { statement, parameters: parametersOf(own), columns, rest }
    this.#prepared.set(sql, prepared)
    return prepared
  }

  #counters(): { changes: number; rowId: number; pages: number } {
    const sql = 'SELECT total_changes() AS changes, last_insert_rowid() + 0.0 AS rowId'
    return {
      ...(this.#copy.own(sql).get() as { changes: number; rowId: number }),
      pages: this.#copy.pageCount,
    }
  }

  #counted(json: string): string {
    this.#roomBytes -= Buffer.byteLength(json) + 1
    if (this.#roomBytes >= 0) return json
    throw new SqlError(`the results have more than ${messageBytesMax} bytes: select fewer rows with LIMIT`)
  }
}

function jsonValue(value: unknown): unknown {
  if (typeof value === 'bigint') return Number(value)
  return value instanceof Uint8Array ? Array.from(value) : value
}

function exactValue(value: unknown): unknown {
  const isLost =
    typeof value === 'bigint'
      ? !Number.isSafeInteger(Number(value))
      : value === Infinity || value === -Infinity
  return isLost ? `${value}` : jsonValue(value)
}

function isQuery(query: unknown): query is Query {
  const { sql, params } = Object(query)
  const isValue = (value: unknown): boolean =>
    value === null ||
    typeof value === 'string' ||
    typeof value === 'number' ||
    (Array.isArray(value) && value.every(byte => typeof byte === 'number'))
  return typeof sql === 'string' && Array.isArray(params ?? []) && (params ?? []).every(isValue)
}
