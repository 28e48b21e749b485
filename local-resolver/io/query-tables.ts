// The SQLite file of the query log: the queries of the last days, and how often each name and client occurred on each
// day.
//
// SQLite blocks the thread that answers DNS, so all long work pauses often.

import type { DatabaseSync } from 'node:sqlite'
import type { DateRange } from '../../base/clock-history.ts'
import type { Work } from '../../base/work-in-steps.ts'
import { dayOf } from '../recursive/counts-over-time.ts'
import { type LogEntry, type LoggedQuery, loggedQueryOf } from '../recursive/query-outcome.ts'

export const schema = `
  CREATE TABLE IF NOT EXISTS queries (id INTEGER PRIMARY KEY, at INTEGER, name TEXT, type TEXT, client TEXT,
    rcode TEXT, security TEXT, source TEXT, tookMs REAL);
  CREATE TABLE IF NOT EXISTS counts (kind TEXT, day TEXT, name TEXT, count INTEGER, PRIMARY KEY (kind, day, name))
    WITHOUT ROWID;
  PRAGMA secure_delete = ON;
  PRAGMA cache_size = -1000;`

const topKinds = ['allowed', 'blocked', 'client'] as const
export type TopKind = (typeof topKinds)[number]

/** Queries by day, kind and name. */
export type NameCounts = Map<string, Record<TopKind, Map<string, number>>>

export type NumberedQuery = LoggedQuery & { readonly id: number }

export interface QuerySearch {
  /** Substring of a name or a client address, in lower case. */
  readonly search: string
  /** Client addresses whose queries also match. */
  readonly clients: readonly string[]
  readonly only: 'all' | 'blocked' | 'failed'
}

export interface LogChange {
  readonly entries: readonly LogEntry[]
  /** Id of the first entry. */
  readonly firstId: number
  readonly counts: NameCounts
  /** Queries outside these dates or before this id are deleted. */
  readonly kept: DateRange & { readonly id: number }
}

/** Random names occur once each, so they have the lower limit. */
const namesPerDayMax = { single: 10_000, repeated: 50_000 }
const rowsPerStep = { inserted: 32, deleted: 500, searched: 2000 }

export function matches(query: LoggedQuery, { search, clients, only }: QuerySearch): boolean {
  if (only === 'blocked' && query.security !== 'blocked') return false
  if (only === 'failed' && query.rcode !== 'SERVFAIL') return false
  return query.name.includes(search) || query.client.includes(search) || clients.includes(query.client)
}

export class QueryTables {
  readonly #database: DatabaseSync

  constructor(database: DatabaseSync) {
    this.#database = database
  }

  /** Both are undefined without queries. */
  ids(): { first: number | undefined; last: number | undefined } {
    const select = 'SELECT (SELECT min(id) FROM queries) AS first, (SELECT max(id) FROM queries) AS last'
    const { first, last } = this.#database.prepare(select).get() as Record<string, number | null>
    return { first: first ?? undefined, last: last ?? undefined }
  }

  /** Returns the newest queries that `matches` accepts, with an id below `before`. */
  *search({ search, clients, only }: QuerySearch, before: number, countMax: number): Work<NumberedQuery[]> {
    const { first = before } = this.ids()
    const condition = { all: 'TRUE', blocked: "security = 'blocked'", failed: "rcode = 'SERVFAIL'" }[only]
    const select = this.#database.prepare(`
      SELECT * FROM queries WHERE id < :end AND id >= :end - ${rowsPerStep.searched} AND ${condition}
        AND (instr(name, :search) OR instr(client, :search) OR client IN (SELECT value FROM json_each(:clients)))
      ORDER BY id DESC LIMIT :count`)
    const queries: NumberedQuery[] = []
    for (let end = before; end > first && queries.length < countMax; end -= rowsPerStep.searched) {
      const values = { end, search, clients: JSON.stringify(clients), count: countMax - queries.length }
      queries.push(...(select.all(values) as unknown as NumberedQuery[]))
      yield
      if (!this.#database.isOpen) break
    }
    return queries
  }

  /** Returns the 500 most frequent names of a day. */
  top(kind: TopKind, day: string): { name: string; count: number }[] {
    return this.#database
      .prepare('SELECT name, count FROM counts WHERE kind = ? AND day = ? ORDER BY count DESC LIMIT 500')
      .all(kind, day) as { name: string; count: number }[]
  }

  /** Usually takes one transaction, in which new queries fill the pages of deleted ones. */
  *write({ entries, firstId, counts, kept }: LogChange): Work<void> {
    const database = this.#database
    try {
      database.exec('BEGIN')
      while (this.#deleteSome(kept)) {
        database.exec('COMMIT; BEGIN')
        yield
      }
      yield* this.#deleteDays('<', dayOf(kept.earliest))
      yield* this.#deleteDays('>', dayOf(kept.latest))
      yield* this.#insert(entries, firstId)
      yield* this.#addCounts(counts)
      database.exec('COMMIT')
    } catch (error) {
      if (database.isTransaction) database.exec('ROLLBACK')
      throw error
    }
  }

  close(): void {
    this.#database.close()
  }

  /** Returns whether more queries may have to be deleted. */
  #deleteSome(kept: LogChange['kept']): boolean {
    const { first } = this.ids()
    if (first === undefined) return false
    const end = first + rowsPerStep.deleted
    const oldest = this.#database
      .prepare('SELECT id FROM queries WHERE id >= ? AND id < ? AND at BETWEEN ? AND ? ORDER BY id LIMIT 1')
      .get(kept.id, end, kept.earliest, kept.latest)
    this.#database.prepare('DELETE FROM queries WHERE id < ?').run(oldest?.id ?? end)
    return oldest === undefined
  }

  *#deleteDays(side: '<' | '>', keptDay: string): Work<void> {
    const remove = this.#database.prepare(`DELETE FROM counts WHERE (kind, day, name) IN
      (SELECT kind, day, name FROM counts WHERE kind = ? AND day ${side} ? LIMIT ${rowsPerStep.deleted})`)
    for (const kind of topKinds) while (remove.run(kind, keptDay).changes > 0) yield
  }

  *#insert(entries: readonly LogEntry[], firstId: number): Work<void> {
    const insert = this.#database.prepare('INSERT INTO queries VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)')
    for (const [i, entry] of entries.entries()) {
      const { at, name, type, client, rcode, security, source, tookMs } = loggedQueryOf(entry)
      insert.run(firstId + i, at, name, type, client, rcode, security, source, tookMs)
      if (i % rowsPerStep.inserted === 0) yield
    }
  }

  *#addCounts(counts: NameCounts): Work<void> {
    const add = this.#database.prepare(
      'INSERT INTO counts VALUES (?, ?, ?, ?) ON CONFLICT DO UPDATE SET count = count + excluded.count',
    )
    const update = this.#database.prepare(
      'UPDATE counts SET count = count + ? WHERE kind = ? AND day = ? AND name = ?',
    )
    const size = this.#database.prepare('SELECT count(*) AS names FROM counts WHERE kind = ? AND day = ?')
    let done = 0
    for (const [day, kinds] of counts)
      for (const kind of topKinds) {
        let names = Number(size.get(kind, day)!.names)
        for (const [name, count] of kinds[kind]) {
          if (names++ < (count > 1 ? namesPerDayMax.repeated : namesPerDayMax.single))
            add.run(kind, day, name, count)
          else update.run(count, kind, day, name)
          if (++done % rowsPerStep.inserted === 0) yield
        }
      }
  }
}
