// The pages of a site's databases in the log of their store, for the time of one engine.

import type { ClockHistory } from '../../../../base/clock-history.ts'
import { appendChange, type Leading, leaderChanged } from '../leader/append-entries.ts'
import { pointTtlMs } from '../sql/catalog.ts'
import { LogMoved, LogView, lastMark } from '../sql/log-view.ts'
import { compacted, pagesAt, type Retention } from '../sql/page-history.ts'
import {
  encodeRecords,
  type Head,
  noHead,
  type PageRecord,
  type Point,
  type RecordBatches,
} from '../sql/page-records.ts'
import type { PageStore } from '../sql/page-store.ts'
import type { WorkingCopies } from './working-copies.ts'

export interface LogPagesOptions {
  /** Files that are up to date. */
  readonly copies: WorkingCopies
  readonly leading: Leading | undefined
  readonly clockHistory: ClockHistory
  /** Returns by how much the databases may grow. */
  freeBytes(): number
  retention(): Omit<Retention, 'droppedUpTo'>
}

/** Writes wait for a running snapshot once the log has tripled and grown by this much since it began. */
const overrunBytesMin = 64 * 1024 * 1024

export class LogPages implements PageStore {
  readonly #options: LogPagesOptions
  readonly #copies: WorkingCopies
  #changeIndex = 0
  #isCopied = true
  #isClosed = false
  #snapshot: (PromiseWithResolvers<void> & { readonly logBytesMax: number }) | undefined

  readonly history = {
    points: (): Point[] => this.#copies.catalog.points(this.expiryDate),
    lastSerial: (): number => this.#copies.catalog.lastSerial,
    pagesAt: (point: Point): RecordBatches =>
      pagesAt(new LogView(this.#copies.log, () => this.#isClosed), point),
  }

  constructor(options: LogPagesOptions) {
    this.#options = options
    this.#copies = options.copies
  }

  headOf(database: string): Head {
    return this.#copies.catalog.heads.get(database) ?? noHead
  }

  freeBytes(): number {
    return this.#options.freeBytes()
  }

  async write(_database: string, _before: Head, batches: RecordBatches): Promise<void> {
    const { leading } = this.#options
    const { log } = this.#copies
    if (this.#snapshot && log.bytes > this.#snapshot.logBytesMax) await this.#snapshot.promise
    if (leading === undefined || this.#isClosed) throw leaderChanged()
    const listed: PageRecord[] = []
    async function* noted(): RecordBatches {
      for await (const records of batches) {
        listed.push(...records.filter(({ kind }) => kind !== 'page'))
        yield records
      }
    }
    this.#advance()
    this.#isCopied = false
    this.#changeIndex = await appendChange(leading, encodeRecords(noted()))
    for (const record of listed) this.#copies.catalog.apply(record)
  }

  /** Waits until all changes so far are committed. Fault net/unreachable. */
  async confirm(): Promise<void> {
    if ((await this.#options.leading?.until(this.#changeIndex)) === false) throw leaderChanged()
  }

  isCopied(): boolean {
    return this.#isCopied
  }

  async copy(): Promise<void> {
    // A snapshot may end meanwhile.
    await this.#copies
      .update()
      .catch(error => (error instanceof LogMoved ? this.#copies.update() : Promise.reject(error)))
    this.markCopied()
  }

  markCopied(): void {
    this.#isCopied = true
    this.#advance()
  }

  /** The date by which restore points expire. */
  get expiryDate(): number {
    return this.#options.clockHistory.dateForAge(pointTtlMs)
  }

  discardCopies(): void {
    this.#isCopied = false
    this.#copies.mark = undefined
  }

  /** Compacts the log itself, so a snapshot needs neither SQLite nor the working copies. */
  snapshot(): { readonly at: number; readonly parts: AsyncIterable<Uint8Array> } {
    const { log, catalog } = this.#copies
    const { retention } = this.#options
    this.#advance()
    const view = new LogView(log, () => this.#isClosed)
    const records = compacted(view, { ...retention(), droppedUpTo: catalog.droppedUpTo(this.expiryDate) })
    const running = { ...Promise.withResolvers<void>(), logBytesMax: 3 * log.bytes + overrunBytesMin }
    this.#snapshot = running
    async function* parts(): AsyncGenerator<Uint8Array> {
      yield* encodeRecords(records)
      running.resolve()
    }
    return { at: view.end.index, parts: parts() }
  }

  close(): void {
    this.#isClosed = true
    this.#snapshot?.resolve()
  }

  /** While this engine leads, the log gets no changes but its own. */
  #advance(): void {
    if (this.#isCopied && !this.#isClosed && this.#options.leading)
      this.#copies.mark = lastMark(this.#copies.log)
  }
}
