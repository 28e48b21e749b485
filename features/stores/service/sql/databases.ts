// The SQL databases of one site, at the leader of their store. The store has their pages, and a process runs SQLite on
// working copies. The pages of a transaction reach the store in one step, before its answer and before the copy.

import * as v from 'valibot'
import { Fault, isFault, withoutFault } from '../../../../base/fault.ts'
import type { Clock } from '../../../../base/io/clock.ts'
import { inSlice } from '../../../../base/io/yield.ts'
import { parseJson } from '../../../../base/schema.ts'
import type { Order, Outcome, ProcessAction } from '../../../../services/key-value/api/database-operations.ts'
import {
  fullDiskError,
  type SqlRequest,
  type SqlResult,
} from '../../../../services/key-value/api/database-requests.ts'
import { jsonBytes } from '../../../../services/key-value/store-log.ts'
import {
  exportGrowthMax,
  pageBytes,
  queryMsMax,
  recordBytes,
  scriptBytesMaxOf,
  scriptMsMax,
} from '../../api/database-limits.ts'
import { exceptionText } from '../../api/storage-failure.ts'
import { LogMoved } from './log-view.ts'
import type { PageRecord, RecordBatches } from './page-records.ts'
import type { History, PageStore } from './page-store.ts'
import { findPoint, pointBefore, presented, type Transaction } from './restore-points.ts'

export interface Reply extends Outcome {
  readonly answer: Uint8Array
  readonly pages: Buffer
}

export interface SqlProcess {
  readonly hasEnded: boolean
  /** Calls must not overlap. Fault function/failed, after which the process has ended. */
  send(order: Order, parts: readonly Uint8Array[], timeoutMs: number): Promise<Reply>
  /** Resolves when the process and its temporary files are gone. */
  end(): Promise<void>
}

export interface DatabasesOptions {
  readonly store: PageStore
  /** Size limit of each database. */
  readonly bytesMax: number
  /** Faults: function/*. */
  readonly start: () => Promise<SqlProcess>
  readonly clock: Clock
  readonly date: () => number
  readonly queryMs?: number
  readonly spareDiskBytes?: () => Promise<number>
  /** Called when a limit refuses a write. */
  readonly onFull?: (limit: 'database' | 'store') => void
}

export const overloaded = 'D1 DB is overloaded. Requests queued for too long.'
const deletionsAtOnce = 500
/** Minimum time between rebuilds of a copy. Damage that recurs sooner comes from the store itself. */
const repairMs = 60_000
/** An import or export keeps its process for this long between two parts. */
const transferMs = 60_000
const restoreInput = v.object({ point: v.pipe(v.string(), v.maxLength(100)) })

export class Databases {
  readonly #options: DatabasesOptions
  #sqlite: SqlProcess | undefined
  #last: Promise<unknown> = Promise.resolve()
  #pendingCount = 0
  /** Database whose last transaction is in the store, and still in SQLite's write-ahead log. */
  #unsettled: string | undefined
  #usedAt = 0
  #transferAt = Number.NEGATIVE_INFINITY
  #repairedAt = Number.NEGATIVE_INFINITY
  #isClosed = false

  constructor(options: DatabasesOptions) {
    this.#options = options
  }

  /** The process, if ending it would interrupt nothing. The next request starts another one. */
  get idleProcess(): { readonly usedAt: number; end(): void } | undefined {
    const sqlite = this.#sqlite
    const isBusy = this.#pendingCount > 0 || this.#options.clock.now() < this.#transferAt + transferMs
    return isBusy || sqlite?.hasEnded !== false
      ? undefined
      : { usedAt: this.#usedAt, end: () => void sqlite.end() }
  }

  /** Runs one request at a time. A result with an error has changed nothing. */
  run(request: SqlRequest): Promise<SqlResult> {
    const { clock } = this.#options
    const { promise, resolve, reject } = Promise.withResolvers<SqlResult>()
    let isRefused = false
    const refuse = (): void => {
      isRefused = true
      resolve({ error: overloaded })
    }
    const cancel = this.#pendingCount++ > 0 ? clock.after(1.5 * queryMsMax, refuse) : undefined
    this.#last = this.#last.then(async () => {
      cancel?.()
      if (!isRefused)
        await this.#run(request).then(resolve, error =>
          isFault(error) ? resolve({ error: exceptionText(error) }) : reject(error),
        )
      // After a failed checkpoint, the copy is brought up to date from the store.
      await this.#checkpoint().catch(() => this.#sqlite?.end())
      this.#pendingCount--
      this.#usedAt = clock.now()
    })
    return promise
  }

  /** Starts the process, unless it runs. Faults: function/*. */
  async start(): Promise<SqlProcess> {
    if (!this.#isClosed && this.#sqlite?.hasEnded !== false) {
      await this.#sqlite?.end()
      this.#sqlite = await this.#options.start()
      this.#usedAt = this.#options.clock.now()
    }
    if (!this.#isClosed) return this.#sqlite!
    await this.#sqlite?.end()
    throw closed()
  }

  /** Resolves when nothing uses the store and the working copies any more. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([this.#sqlite?.end(), this.#last])
  }

  async #run(request: SqlRequest): Promise<SqlResult> {
    if (this.#isClosed) throw closed()
    const { database, action } = request
    if (action === 'points') return { answer: jsonBytes({ points: this.#history().points().map(presented) }) }
    // A snapshot may end while the log is read.
    if (action === 'restore')
      return this.#restore(request).catch(error =>
        error instanceof LogMoved ? this.#restore(request) : Promise.reject(error),
      )
    if (action !== 'delete') return this.#runSql(request, action)
    const before = this.#options.store.headOf(database)
    if (before.version > 0) await this.#write({ database, action, before }, 0)
    // The deletion has succeeded, whether or not the copy can be removed now.
    await this.#updateCopy(database).catch(withoutFault)
    return { answer: jsonBytes({}), version: 0 }
  }

  async #runSql(request: SqlRequest, action: ProcessAction): Promise<SqlResult> {
    const { store, clock, queryMs = queryMsMax } = this.#options
    const { database, input, isRead } = request
    const before = store.headOf(database)
    await this.#updateCopy(database)
    const sqlite = await this.start()
    const { pagesMax, limit } = this.#roomFor(before.pageCount)
    const order = { action, database, pagesMax, pageCount: action === 'replace' ? 0 : before.pageCount }
    const reply = await sqlite.send(
      order,
      [input],
      action === 'query' || action === 'execute' ? queryMs : scriptMsMax,
    )
    const { error, cause, answer, pageCount, detail, digests } = reply
    if (action === 'upload' || action === 'export') this.#transferAt = clock.now()
    if (error !== undefined && reply.hasMorePages) await sqlite.end()
    if (cause === 'damage' && clock.now() > this.#repairedAt + repairMs) {
      this.#repairedAt = clock.now()
      store.discardCopies()
      // The folder that the sandbox has mounted may be gone too.
      await sqlite.end()
      return this.#runSql(request, action)
    }
    if (cause === 'size') {
      // SQLite has one code for both causes. The disk is the cause if it has less room than the limit leaves.
      const spareBytes = (await this.#options.spareDiskBytes?.()) ?? Number.POSITIVE_INFINITY
      if (spareBytes >= (pagesMax - order.pageCount) * pageBytes) throw this.#full(limit)
      throw new Fault('store/full', fullDiskError)
    }
    if (error !== undefined) return { error, version: before.version }
    if (pageCount === 0) return { answer, version: before.version }
    try {
      if (isRead || pageCount > (order.pageCount === 0 ? exportGrowthMax : 1) * pagesMax + 1)
        throw forbiddenPages()
      const pages = pagesOf(sqlite, database, reply, scriptBytesMaxOf(pagesMax * pageBytes) / pageBytes)
      const { version } = await this.#write({ database, action, before, detail, digests }, pageCount, pages)
      this.#unsettled = database
      return { answer, version }
    } catch (error) {
      // The transaction is discarded with the write-ahead log.
      await sqlite.end()
      throw error
    }
  }

  async #restore({ database, action, input }: SqlRequest): Promise<SqlResult> {
    const { point: id } = parseJson(
      restoreInput,
      Buffer.from(input).toString(),
      'input/invalid',
      'the request',
    )
    const history = this.#history()
    const before = this.#options.store.headOf(database)
    const target = findPoint(history.points(), database, id)
    if ((target.pageCount - before.pageCount) * pageBytes > Math.max(0, this.#options.store.freeBytes()))
      throw this.#full('store')
    const transaction = { database, action, before, detail: id }
    const { version, point } = await this.#write(transaction, target.pageCount, history.pagesAt(target))
    await this.#updateCopy(database).catch(withoutFault)
    return { answer: jsonBytes({ restored: presented(target), undo: presented(point!) }), version }
  }

  async #write(transaction: Transaction, pageCount: number, pages?: RecordBatches) {
    const { store, date } = this.#options
    const { database, before } = transaction
    const point = store.history && pointBefore(transaction, store.history, date())
    // With the time, a database that is created again has no version of the deleted one.
    const version = pageCount > 0 ? Math.max(before.version + 1, Math.floor(date())) : 0
    async function* records(): RecordBatches {
      if (point) yield [{ kind: 'point', point }]
      if (pages) yield* pages
      for (let first = pageCount + 1; first <= before.pageCount; first += deletionsAtOnce) {
        const length = Math.min(deletionsAtOnce, before.pageCount - first + 1)
        yield Array.from({ length }, (_, i): PageRecord => ({ kind: 'page', database, number: first + i }))
        await inSlice()
      }
      yield [{ kind: 'head', database, head: { version, pageCount } }]
    }
    await store.write(database, before, records())
    return { version, point }
  }

  async #checkpoint(): Promise<void> {
    const database = this.#unsettled
    if (database === undefined) return
    this.#unsettled = undefined
    await this.#sqlite!.send({ action: 'checkpoint' }, [], scriptMsMax)
    this.#options.store.markCopied(database)
  }

  async #updateCopy(database: string): Promise<void> {
    const { store } = this.#options
    const sqlite = this.#sqlite
    if (store.isCopied(database)) return
    await sqlite?.send({ action: 'close' }, [], queryMsMax).catch(() => sqlite.end())
    await store.copy(database)
  }

  /** A database beyond its limit keeps its size. */
  #roomFor(pageCount: number): { pagesMax: number; limit: 'database' | 'store' } {
    const { store, bytesMax } = this.#options
    const own = bytesMax / pageBytes
    const shared = pageCount + store.freeBytes() / pageBytes
    return {
      pagesMax: Math.max(pageCount, Math.floor(Math.min(own, shared))),
      limit: own <= shared ? 'database' : 'store',
    }
  }

  #full(limit: 'database' | 'store'): Fault {
    const { bytesMax, onFull } = this.#options
    onFull?.(limit)
    const why =
      limit === 'database'
        ? `the database would exceed ${bytesMax} bytes (functions.databaseBytesMax)`
        : 'the edge has no more space for this site (functions.diskBytesMax)'
    return new Fault('store/full', `Exceeded maximum DB size: ${why}: SQLITE_FULL`)
  }

  #history(): History {
    const { history } = this.#options.store
    if (history === undefined) throw new Fault('input/invalid', 'local databases have no restore points')
    return history
  }
}

const closed = (): Fault => new Fault('function/failed', 'the database was closed')

const forbiddenPages = (): Fault =>
  new Fault('function/failed', 'SQLite has written pages that it must not write')

/** Fetches the pages of a transaction from the process, as fast as the store takes them. */
async function* pagesOf(sqlite: SqlProcess, database: string, first: Reply, countMax: number): RecordBatches {
  let count = 0
  for (let reply = first; ; reply = await sqlite.send({ action: 'pages' }, [], scriptMsMax)) {
    const length = Math.floor(reply.pages.length / recordBytes)
    if ((count += Math.max(1, length)) > countMax) throw forbiddenPages()
    const records = Array.from({ length }, (_, i) => {
      const record = reply.pages.subarray(i * recordBytes, (i + 1) * recordBytes)
      return { kind: 'page', database, number: record.readUInt32BE(), bytes: record.subarray(4) } as const
    })
    // A statement that was undone within its transaction may have left pages beyond the end.
    yield records.filter(({ number }) => number >= 1 && number <= first.pageCount)
    if (!reply.hasMorePages) return
    await inSlice()
  }
}
