// The query log of the local resolver. New queries wait in memory, where searches see them too, so that an SD card is
// written rarely.
//
// A transaction that changes the counts of names rewrites most of the day's pages, so those wait for an hour.

import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { ClockHistory } from '../../base/clock-history.ts'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { isDamage, isEnvironmental, isFull, openDatabase } from '../../base/io/database.ts'
import type { Log } from '../../base/io/log.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { dayMs } from '../../base/time-units.ts'
import type { Work } from '../../base/work-in-steps.ts'
import { dayOf } from '../recursive/counts-over-time.ts'
import { type LogEntry, loggedQueryOf, nameTextOf } from '../recursive/query-outcome.ts'
import {
  type LogChange,
  matches,
  type NameCounts,
  type NumberedQuery,
  type QuerySearch,
  QueryTables,
  schema,
  type TopKind,
} from './query-tables.ts'

const bytesMax = 256 * 1024 * 1024
/** A query takes about 100 bytes. A household makes some 50,000 a day. */
const rowsMax = 1_000_000
/** Waiting queries that cause a write at once. */
const batchRows = 2000
/** Waiting queries or counts of names that may be in memory. */
const waitingMax = 20_000
const countsEveryMs = 3_600_000
const pageRows = 100

export interface SavedQueriesOptions {
  readonly file: string
  /** With 0, the log of the last day is kept in memory. */
  readonly days: number
  /** Reads the whole file first, and resets it if it is damaged. */
  readonly isVerified: boolean
  readonly onDamage: () => void
  /** Gets the number of queries that a failed write has dropped. */
  readonly onDropped: (count: number) => void
  /** Returns the system clock in ms. */
  readonly now: () => number
  readonly clockHistory: ClockHistory
  readonly log: Log
}

export class SavedQueries {
  readonly #tables: QueryTables
  readonly #options: SavedQueriesOptions
  readonly #inTurn = createKeyedMutex()
  #waiting: LogEntry[] = []
  /** Id of the first waiting query. */
  #firstId: number
  /** Counts of the written queries that are not in the file yet. */
  #counts: NameCounts = new Map()
  #countsWrittenAt: number
  #isFailing = false
  #isClosed = false

  /** Faults: state/locked, config/unreadable. */
  static async open(options: SavedQueriesOptions): Promise<SavedQueries> {
    const { file, days, isVerified, log } = options
    await mkdir(dirname(file), { recursive: true, mode: 0o700 }).catch(() => {})
    const database = await openDatabase({
      ...(days === 0 ? { path: ':memory:', bytesMax: bytesMax / 8 } : { path: file, bytesMax }),
      schema,
      prepare: opened => new QueryTables(opened).ids(),
      onBroken: event => log.warn(event, 'the query log was damaged, and has been reset'),
      mayLoseLatest: true,
      isVerifiedLater: !isVerified,
    })
    const saved = new SavedQueries(new QueryTables(database), options)
    // Old queries are deleted.
    void saved.write()
    return saved
  }

  private constructor(tables: QueryTables, options: SavedQueriesOptions) {
    this.#tables = tables
    this.#options = options
    this.#firstId = (tables.ids().last ?? 0) + 1
    this.#countsWrittenAt = options.now()
  }

  /** Returns false if the query is dropped, because the disk is too slow. */
  add(entry: LogEntry): boolean {
    if (this.#waiting.length >= waitingMax) return false
    if (this.#waiting.push(entry) === batchRows) void this.write()
    return true
  }

  /** Returns one page of matching queries with an id below `before`, the newest first. */
  async search(wanted: QuerySearch, before = Number.POSITIVE_INFINITY) {
    const queries = (await this.#run(this.#search(wanted, before))) ?? []
    return { queries, hasMore: queries.length === pageRows }
  }

  /** Returns the names or clients of the last `days`, the most frequent first. */
  async top(kind: TopKind, days: number): Promise<{ name: string; count: number }[]> {
    const sums = await this.#inTurn('', () => this.#run(this.#sum(kind, days)))
    return [...(sums ?? [])].sort(([, a], [, b]) => b - a).map(([name, count]) => ({ name, count }))
  }

  /** Writes the waiting queries, and deletes old ones. Failures are logged. */
  write(): Promise<void> {
    return this.#inTurn('', () => this.#run(this.#write(false)))
  }

  /** A log that is about to be deleted must not first put its waiting queries on the disk. */
  close({ isKept }: { readonly isKept: boolean }): Promise<void> {
    return this.#inTurn('', async () => {
      if (isKept) await this.#run(this.#write(true))
      this.#isClosed = true
      this.#tables.close()
    })
  }

  /** Returns undefined after a failure. */
  async #run<T>(work: Work<T>): Promise<T | undefined> {
    const { log, onDamage } = this.#options
    try {
      return this.#isClosed ? undefined : await runInSlices(work)
    } catch (error) {
      if (isDamage(error)) onDamage()
      else if (!isEnvironmental(error)) log.error({ err: error }, 'the query log failed because of a bug')
      else if (!this.#isFailing) log.warn({ what: (error as Error).message }, 'queries are not logged')
      this.#isFailing = true
      return undefined
    }
  }

  *#search(wanted: QuerySearch, before: number): Work<NumberedQuery[]> {
    const waiting = this.#waiting
    const firstId = this.#firstId
    const queries: NumberedQuery[] = []
    for (let i = Math.min(waiting.length, before - firstId) - 1; i >= 0 && queries.length < pageRows; i--) {
      const query = loggedQueryOf(waiting[i]!)
      if (matches(query, wanted)) queries.push({ id: firstId + i, ...query })
      yield
    }
    if (this.#isClosed) return queries
    const older = yield* this.#tables.search(wanted, Math.min(before, firstId), pageRows - queries.length)
    return [...queries, ...older]
  }

  *#sum(kind: TopKind, days: number): Work<Map<string, number>> {
    const ofWaiting: NameCounts = new Map()
    yield* countNames(this.#waiting, ofWaiting)
    const sums = new Map<string, number>()
    for (let back = 0; back < days; back++) {
      const day = dayOf(this.#options.now() - back * dayMs)
      for (const { name, count } of this.#tables.top(kind, day)) increase(sums, name, count)
      for (const counts of [this.#counts, ofWaiting])
        for (const [name, count] of counts.get(day)?.[kind] ?? []) increase(sums, name, count)
      yield
    }
    return sums
  }

  /** Queries that cannot be written are dropped. */
  *#write(isLast: boolean): Work<void> {
    const entries = this.#waiting.slice()
    const firstId = this.#firstId
    const now = this.#options.now()
    yield* countNames(entries, this.#counts)
    const isDue = isLast || Math.abs(now - this.#countsWrittenAt) >= countsEveryMs
    const counts = isDue || sizeOf(this.#counts) > waitingMax ? this.#takeCounts(now) : new Map()
    const dates = this.#options.clockHistory.keptInLog(Math.max(1, this.#options.days) * dayMs)
    const kept = { ...dates, id: firstId + entries.length - rowsMax }
    try {
      yield* this.#writeOrMakeRoom({ entries, firstId, counts, kept })
      if (entries.length > 0) this.#isFailing = false
    } catch (error) {
      this.#options.onDropped(entries.length)
      throw error
    } finally {
      this.#waiting = this.#waiting.slice(entries.length)
      this.#firstId += entries.length
      if (this.#waiting.length >= batchRows) void this.write()
    }
  }

  /** If the file is full, deletes a tenth of the queries. */
  *#writeOrMakeRoom(change: LogChange): Work<void> {
    try {
      yield* this.#tables.write(change)
    } catch (error) {
      if (!isFull(error)) throw error
      const { first = 0, last = 0 } = this.#tables.ids()
      yield* this.#tables.write({ ...change, kept: { ...change.kept, id: first + (last - first) / 10 } })
    }
  }

  #takeCounts(now: number): NameCounts {
    const counts = this.#counts
    this.#counts = new Map()
    this.#countsWrittenAt = now
    return counts
  }
}

function* countNames(entries: readonly LogEntry[], counts: NameCounts): Work<void> {
  let minute = -1
  let day = ''
  for (const [i, { outcome, client, at }] of entries.entries()) {
    if (Math.floor(at / 60_000) !== minute) [minute, day] = [Math.floor(at / 60_000), dayOf(at)]
    if (!counts.has(day)) counts.set(day, { allowed: new Map(), blocked: new Map(), client: new Map() })
    const kinds = counts.get(day)!
    if (outcome.result !== 'failed')
      increase(outcome.result === 'blocked' ? kinds.blocked : kinds.allowed, nameTextOf(outcome), 1)
    if (client !== '') increase(kinds.client, client, 1)
    if (i % 100 === 0) yield
  }
}

function increase(counts: Map<string, number>, name: string, by: number): void {
  counts.set(name, (counts.get(name) ?? 0) + by)
}

function sizeOf(counts: NameCounts): number {
  return [...counts.values()].flatMap(Object.values).reduce((sum, names) => sum + names.size, 0)
}
