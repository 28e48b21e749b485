// The query log of the local resolver, in SQLite: the queries of the last days, and how often each name and client
// occurred on each day.
//
// SQLite blocks the thread that answers DNS. So queries are written once a second, and a search pauses often.

import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { setImmediate } from 'node:timers/promises'
import { inOneStep, isEnvironmental, isFull, openDatabase } from '../../base/io/database.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { Log } from '../../base/io/log.ts'
import { dayOf, type LoggedQuery } from '../../resolver/recursive/statistics.ts'

const schema = `
  CREATE TABLE IF NOT EXISTS queries (id INTEGER PRIMARY KEY, at INTEGER, name TEXT, type TEXT, client TEXT,
    rcode TEXT, security TEXT, source TEXT, tookMs REAL);
  CREATE TABLE IF NOT EXISTS counts (kind TEXT, day TEXT, name TEXT, count INTEGER, PRIMARY KEY (kind, day, name))
    WITHOUT ROWID;
  PRAGMA secure_delete = ON;`

const bytesMax = 256 * 1024 * 1024
/** A query takes about 100 bytes. A household makes some 50,000 a day. */
const rowsMax = 1_000_000
/** Maximum queries logged per second. Any excess is only counted. */
const batchMax = 2000
const namesPerDayMax = 10_000
const rowsPerSlice = 5000
const pageRows = 100
const topRows = 10
const dayMs = 86_400_000
const prunedEveryMs = 60_000

export interface QuerySearch {
  /** Substring of a name or a client address. */
  readonly search: string
  /** Client addresses whose queries also match. */
  readonly clients: readonly string[]
  readonly only: 'all' | 'blocked' | 'failed'
  /** Only queries with a lower id match. */
  readonly before: number | undefined
}

export type TopKind = 'allowed' | 'blocked' | 'client'

export class SavedQueries implements Disposable {
  readonly #database: DatabaseSync
  readonly #keptMs: number
  readonly #log: Log
  readonly #stop: () => void
  #batch: LoggedQuery[] = []
  #prunedAt = 0
  #isFailing = false

  /** With 0 `days`, the log of the last day is kept in memory. Faults: state/locked, config/unreadable. */
  static async open(file: string, days: number, log: Log): Promise<SavedQueries> {
    await mkdir(dirname(file), { recursive: true, mode: 0o700 }).catch(() => {})
    const onBroken = (event: object): void => log.warn(event, 'the query log was damaged, and has been reset')
    const place = days === 0 ? { path: ':memory:', bytesMax: bytesMax / 8 } : { path: file, bytesMax }
    return new SavedQueries(
      await openDatabase({ ...place, schema, onBroken, mayLoseLatest: true }),
      Math.max(1, days) * dayMs,
      log,
    )
  }

  private constructor(database: DatabaseSync, keptMs: number, log: Log) {
    this.#database = database
    this.#keptMs = keptMs
    this.#log = log
    const logBug = (err: unknown): void => log.error({ err }, 'writing the query log failed because of a bug')
    this.#stop = startInterval(1000, async () => this.#write(), logBug)
  }

  add(query: LoggedQuery): void {
    if (this.#batch.length < batchMax) this.#batch.push(query)
  }

  /** Returns one page of matching queries, the newest first. */
  async search({ search, clients, only, before }: QuerySearch) {
    this.#write()
    const [first, last] = this.#ids()
    const condition = { all: 'TRUE', blocked: "security = 'blocked'", failed: "rcode = 'SERVFAIL'" }[only]
    const select = this.#database.prepare(`
      SELECT * FROM queries WHERE id < :end AND id >= :end - ${rowsPerSlice} AND ${condition}
        AND (instr(name, :search) OR instr(client, :search) OR client IN (SELECT value FROM json_each(:clients)))
      ORDER BY id DESC LIMIT ${pageRows}`)
    const queries: (LoggedQuery & { readonly id: number })[] = []
    let end = Math.min(before ?? last + 1, last + 1)
    for (; end > first && queries.length < pageRows && this.#database.isOpen; end -= rowsPerSlice) {
      const values = { end, search: search.toLowerCase(), clients: JSON.stringify(clients) }
      queries.push(...(select.all(values) as unknown as typeof queries))
      await setImmediate()
    }
    return { queries: queries.slice(0, pageRows), hasMore: queries.length >= pageRows }
  }

  /** Returns the most frequent names or clients of the last `days`. */
  async top(kind: TopKind, days: number): Promise<{ name: string; count: number }[]> {
    this.#write()
    const select = this.#database.prepare(
      'SELECT name, count FROM counts WHERE kind = ? AND day = ? ORDER BY count DESC LIMIT 500',
    )
    const sums = new Map<string, number>()
    for (let back = 0; back < days && this.#database.isOpen; back++) {
      const rows = select.all(kind, dayOf(Date.now() - back * dayMs)) as { name: string; count: number }[]
      for (const { name, count } of rows) sums.set(name, (sums.get(name) ?? 0) + count)
      await setImmediate()
    }
    return [...sums]
      .sort(([, a], [, b]) => b - a)
      .slice(0, topRows)
      .map(([name, count]) => ({ name, count }))
  }

  [Symbol.dispose](): void {
    this.#stop()
    this.#write()
    this.#database.close()
  }

  #ids(): [first: number, last: number] {
    const select = 'SELECT (SELECT min(id) FROM queries) AS first, (SELECT max(id) FROM queries) AS last'
    const { first, last } = this.#database.prepare(select).get()!
    return [Number(first ?? 1), Number(last ?? 0)]
  }

  #write(): void {
    const batch = this.#batch
    this.#batch = []
    try {
      if (Math.abs(Date.now() - this.#prunedAt) > prunedEveryMs) this.#prune(false)
      if (batch.length === 0) return
      try {
        this.#insert(batch)
      } catch (error) {
        if (!isFull(error)) throw error
        this.#prune(true)
        this.#insert(batch)
      }
      this.#isFailing = false
    } catch (error) {
      if (!isEnvironmental(error)) throw error
      if (!this.#isFailing) this.#log.warn({ what: (error as Error).message }, 'queries are not logged')
      this.#isFailing = true
    }
  }

  #insert(batch: readonly LoggedQuery[]): void {
    const insert = this.#database.prepare('INSERT INTO queries VALUES (NULL, ?, ?, ?, ?, ?, ?, ?, ?)')
    const count = this.#database.prepare(
      'INSERT INTO counts VALUES (?, ?, ?, 1) ON CONFLICT DO UPDATE SET count = count + 1',
    )
    const day = dayOf(batch[0]!.at)
    inOneStep(this.#database, () => {
      for (const { at, name, type, client, rcode, security, source, tookMs } of batch) {
        insert.run(at, name, type, client, rcode, security, source, tookMs)
        count.run(security === 'blocked' ? 'blocked' : 'allowed', day, name)
        if (client !== '') count.run('client', day, client)
      }
    })
  }

  /** If the file `isFull`, deletes a tenth of the queries. */
  #prune(isFull: boolean): void {
    const now = (this.#prunedAt = Date.now())
    const [first, last] = this.#ids()
    const oldest = this.#database
      .prepare('SELECT id FROM queries WHERE at >= ? ORDER BY id LIMIT 1')
      .get(now - this.#keptMs)
    const keptId = Math.max(
      Number(oldest?.id ?? last + 1),
      last - rowsMax,
      isFull ? first + (last - first) / 10 : 0,
    )
    this.#database.prepare('DELETE FROM queries WHERE id < ?').run(keptId)
    for (const kind of ['allowed', 'blocked', 'client']) {
      this.#database
        .prepare('DELETE FROM counts WHERE kind = ? AND day < ?')
        .run(kind, dayOf(now - this.#keptMs))
      // Random names occur once each.
      this.#database
        .prepare(`DELETE FROM counts WHERE kind = :kind AND day = :day AND count = 1
          AND (SELECT count(*) FROM counts WHERE kind = :kind AND day = :day) > ${namesPerDayMax}`)
        .run({ kind, day: dayOf(now) })
    }
  }
}
