// Reads the records of a log up to a fixed entry, in slices of the event loop, while the log goes on changing.

import { Fault } from '../../../../base/fault.ts'
import { inSlice } from '../../../../base/io/yield.ts'
import { changesOf, contentOf, type StoreLog } from '../../../../services/key-value/store-log.ts'
import { decodeRecords, type PageRecord } from './page-records.ts'

/** Identifies an entry, and with it all entries before (Raft, §3.5). */
export interface LogMark {
  readonly store: string
  readonly index: number
  readonly epoch: number | undefined
}

/** A snapshot or another leader has replaced entries that were being read. A new view can succeed. */
export class LogMoved extends Fault {
  constructor() {
    super('net/unreachable', 'the log of the database changed while it was read')
  }
}

const storeOf = (log: StoreLog): string => JSON.stringify(log.state?.id ?? null)

/** Marks the last entry that is not within an unfinished change. */
export function lastMark(log: StoreLog): LogMark {
  let { index } = log.last
  while (log.kindAt(index) === 'more') index--
  return { store: storeOf(log), index, epoch: log.epochAt(index) }
}

/** Whether the log has all entries that follow the marked one. */
export function continuesFrom(log: StoreLog, { store, index, epoch }: LogMark): boolean {
  // If the entry itself is dropped, the same leader must have written the next one.
  return store === storeOf(log) && log.epochAt(index === log.first - 1 ? log.first : index) === epoch
}

/** Read methods throw `LogMoved` or Fault bytes/malformed. */
export class LogView {
  readonly end: LogMark
  readonly #log: StoreLog
  readonly #isClosed: () => boolean
  readonly #snapshotIndex: number | undefined

  constructor(log: StoreLog, isClosed = (): boolean => false) {
    this.#isClosed = isClosed
    this.#log = log
    this.end = lastMark(log)
    this.#snapshotIndex = log.snapshot?.index
  }

  /** Yields the same records at each call. */
  all(): AsyncGenerator<PageRecord[]> {
    const log = this.#log
    return this.#read(contentOf(log, this.end.index), () => log.snapshot?.index === this.#snapshotIndex)
  }

  since(mark: LogMark): AsyncGenerator<PageRecord[]> {
    const log = this.#log
    return this.#read(changesOf(log, mark.index + 1, this.end.index), () => continuesFrom(log, mark))
  }

  async *#read(parts: Iterable<Uint8Array>, hasStart: () => boolean): AsyncGenerator<PageRecord[]> {
    for (const batches = decodeRecords(parts); ;) {
      await inSlice()
      if (this.#isClosed() || !hasStart() || !continuesFrom(this.#log, this.end)) throw new LogMoved()
      const { done, value } = batches.next()
      if (done) return
      yield value
    }
  }
}
