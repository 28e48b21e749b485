// The SQL databases of one site, at the leader of their store. The store has their pages, and a process runs SQLite on
// copies of them. The pages that a transaction has changed are written in one step, before its answer.

import { pageBytes, recordBytes } from '../../../base/databases/limits.ts'
import type { Order, Outcome } from '../../../base/databases/operations.ts'
import type { SqlRequest, SqlResult } from '../../../base/databases/requests.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import type { InternalKeys } from '../internal-stores.ts'

export interface Reply extends Outcome {
  readonly answer: Uint8Array
  readonly pages: Buffer
}

export interface SqlProcess {
  readonly hasEnded: boolean
  /** Calls must not overlap. Fault function/failed, after which the process has ended. */
  send(order: Order, parts: readonly Uint8Array[], timeoutMs: number): Promise<Reply>
  end(): void
}

export interface PageStore extends Pick<InternalKeys, 'change'> {
  get(key: string): Promise<Uint8Array | undefined>
  freeBytes(): number
}

export interface DatabasesOptions {
  readonly store: PageStore
  /** Faults: function/*. */
  readonly start: () => Promise<SqlProcess>
  /** It is a monotonic clock in ms. */
  readonly now: () => number
  readonly date: () => number
  readonly queryMs?: number
}

/** The store has one for each database. */
export interface Head {
  /** It grows with each transaction, and is 0 while the database does not exist. */
  readonly version: number
  readonly pageCount: number
}

export const queryMsMax = 10_000
/** Migrations, imports and exports may take this long. */
export const scriptMsMax = 60_000
export const overloaded = 'D1 DB is overloaded. Requests queued for too long.'
export const headPrefix = 'database '
const copiesMax = 64
const pagesAtOnce = 256
/** The key of a page is shorter than this. */
const keyBytes = 128

export const parseHead = (bytes: Uint8Array | undefined): Head =>
  bytes === undefined ? { version: 0, pageCount: 0 } : JSON.parse(Buffer.from(bytes).toString())

const pageKey = (database: string, number: number): string => `page ${database} ${number}`

export class Databases {
  readonly #options: DatabasesOptions
  /** The process has copies of these versions. */
  readonly #copies = new Map<string, number | undefined>()
  #sqlite: SqlProcess | undefined
  #last: Promise<unknown> = Promise.resolve()
  #isClosed = false

  constructor(options: DatabasesOptions) {
    this.#options = options
  }

  /** Runs one request at a time. A result with an error has changed nothing. */
  run(request: SqlRequest): Promise<SqlResult> {
    const { now } = this.#options
    const arrivedAt = now()
    const result = this.#last
      .then(() => (now() - arrivedAt > 1.5 * queryMsMax ? { error: overloaded } : this.#run(request)))
      .catch(error => {
        if (!isFault(error)) throw error
        return { error: error.message }
      })
    this.#last = result.catch(() => {})
    return result
  }

  /** Starts the process, unless it runs. Faults: function/*. */
  async start(): Promise<SqlProcess> {
    if (this.#copies.size > copiesMax) this.#sqlite?.end()
    if (!this.#isClosed && this.#sqlite?.hasEnded !== false) {
      this.#copies.clear()
      this.#sqlite = await this.#options.start()
    }
    if (!this.#isClosed) return this.#sqlite!
    this.#sqlite?.end()
    throw new Fault('function/failed', 'the database was closed')
  }

  close(): void {
    this.#isClosed = true
    this.#sqlite?.end()
  }

  async #run({ database, action, input, isRead }: SqlRequest): Promise<SqlResult> {
    const { store, date, queryMs = queryMsMax } = this.#options
    const sqlite = await this.start()
    const key = headPrefix + database
    const stored = await store.get(key)
    const before = parseHead(stored)
    const isReplaced = action === 'replace' || action === 'delete'
    const base = isReplaced ? parseHead(undefined) : before
    if (this.#copies.get(database) !== base.version) await this.#load(sqlite, database, base)
    // A new copy has its first page before the store has it, and the head takes some room too.
    const freePages = Math.floor(store.freeBytes() / (pageBytes + keyBytes)) - (base.version === 0 ? 2 : 0)
    const addedPagesMax = Math.max(0, freePages + before.pageCount - base.pageCount)
    const timeoutMs = action === 'query' || action === 'execute' ? queryMs : scriptMsMax
    const { error, answer, pages, pageCount } = await sqlite.send(
      { database, action, addedPagesMax },
      [input],
      timeoutMs,
    )
    if (error !== undefined) return { error, version: before.version }
    if (pages.length === 0 && !isReplaced) return { answer, version: before.version }
    // The copy is ahead of the store until that has accepted the pages.
    this.#copies.set(database, undefined)
    if (isRead || pageCount > base.pageCount + addedPagesMax + 1)
      return { error: 'SQLite has written pages that it must not write' }
    // With the time, a database that is created again has no version of the deleted one.
    const head = { version: pageCount > 0 ? Math.max(before.version + 1, Math.floor(date())) : 0, pageCount }
    const changes = [
      ...Array.from({ length: isReplaced ? before.pageCount : 0 }, (_, i) => ({
        key: pageKey(database, i + 1),
      })),
      ...pagesIn(pages, pageCount).map(([number, value]) => ({ key: pageKey(database, number), value })),
      { key, value: pageCount > 0 ? Buffer.from(JSON.stringify(head)) : undefined },
    ]
    if (!(await store.change({ expected: [{ key, value: stored }], changes })))
      return { error: 'another program has changed the database meanwhile' }
    this.#copies.set(database, head.version)
    return { answer, version: head.version }
  }

  async #load(sqlite: SqlProcess, database: string, { version, pageCount }: Head): Promise<void> {
    this.#copies.set(database, undefined)
    await sqlite.send({ database, action: 'clear' }, [], scriptMsMax)
    for (let first = 1; first <= pageCount; first += pagesAtOnce) {
      const parts: Uint8Array[] = []
      for (let number = first; number < first + pagesAtOnce && number <= pageCount; number++) {
        const page = await this.#options.store.get(pageKey(database, number))
        if (page !== undefined) parts.push(numberBytes(number), page)
      }
      await sqlite.send({ database, action: 'load' }, parts, scriptMsMax)
    }
    this.#copies.set(database, version)
  }
}

function numberBytes(number: number): Buffer {
  const bytes = Buffer.allocUnsafe(4)
  bytes.writeUInt32BE(number)
  return bytes
}

/** A statement that was undone within its transaction may have left pages beyond the end. */
function pagesIn(records: Buffer, pageCount: number): (readonly [number, Uint8Array])[] {
  return Array.from({ length: Math.floor(records.length / recordBytes) }, (_, i) => {
    const record = records.subarray(i * recordBytes, (i + 1) * recordBytes)
    return [record.readUInt32BE(), record.subarray(4)] as const
  }).filter(([number]) => number >= 1 && number <= pageCount)
}
