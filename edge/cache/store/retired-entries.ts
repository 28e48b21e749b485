// Frees the responses that have left the cache, once nobody is likely to read them.
//
// Another thread may have found such a response a moment ago, so each stays for a while, and longer if it has readers.
// Pages are taken earlier when new responses need them, the oldest first. That cuts off a reader only if the bodies
// that are being read exceed their share. A file is never closed under a reader.

import type { Clock } from '../../../base/io/clock.ts'
import type { SharedCounts } from '../../../base/io/threads/joint-counts.ts'
import { noRow, type SharedTable } from '../../../base/io/threads/row-table.ts'
import type { BodyFiles } from './body-files.ts'
import { entry, memoryFor, retiredShare, variable } from './layout.ts'
import type { Pages } from './pages.ts'
import { RowList } from './row-list.ts'

export interface EntriesOptions extends Clock {
  /** Counts the readers of each entry under its id. */
  readonly counts: SharedCounts
  /** Disk store for bodies; if absent, all bodies stay in memory. */
  readonly files?: BodyFiles | undefined
}

const graceMs = { file: 5000, pages: 30_000 }
/** Share of the memory for retired entries that slow readers can hold. The largest body fits into it. */
const readersShare = 3 / 4
/** Entries freed in one turn of the event loop. */
const sweptMax = 1000

export const isOnDisk = (table: SharedTable, row: number): boolean => table.get(row + entry.descriptor) > 0

export function memoryOf(table: SharedTable, row: number): number {
  return memoryFor(
    table.get(row + entry.headBytes),
    isOnDisk(table, row) ? 0 : table.get(row + entry.bodyBytes),
  )
}

/** Every method needs a transaction. */
export class RetiredEntries {
  readonly #table: SharedTable
  readonly #pages: Pages
  readonly #storedBytesMax: number
  readonly #options: EntriesOptions
  readonly #inPages: RowList
  readonly #onDisk: RowList
  #isSweepPlanned = false

  constructor(table: SharedTable, pages: Pages, storedBytesMax: number, options: EntriesOptions) {
    this.#table = table
    this.#pages = pages
    this.#storedBytesMax = storedBytesMax
    this.#options = options
    this.#inPages = new RowList(table, variable.oldestRetired, entry.older)
    this.#onDisk = new RowList(table, variable.oldestRetiredFile, entry.older)
  }

  add(row: number): void {
    this.#listOf(row).push(row)
    this.#table.set(row + entry.retiredAt, this.#options.now())
    this.#table.add(variable.retiredBytes, memoryOf(this.#table, row))
    this.planSweep()
  }

  /** Restarts the entry's timeout. */
  prolong(row: number): void {
    this.#listOf(row).makeNewest(row)
    this.#table.set(row + entry.retiredAt, this.#options.now())
  }

  /** Returns whether that many bytes are free. Commits the transaction. */
  makeRoom(bytes: number): boolean {
    const table = this.#table
    const pages = this.#pages
    const bytesMax = this.#storedBytesMax * retiredShare
    const isCrowded = (): boolean =>
      table.get(variable.retiredBytes) > bytesMax &&
      (bytes > pages.freeBytes || pages.usedBytes + bytes > this.#storedBytesMax + bytesMax)
    let sparedBytes = 0
    for (let next = this.#inPages.oldest; next !== noRow && isCrowded();) {
      const row = next
      next = this.#inPages.after(row)
      const withThis = sparedBytes + memoryOf(table, row)
      if (withThis <= bytesMax * readersShare && this.#isRead(row)) sparedBytes = withThis
      else this.#free(row)
    }
    return bytes <= pages.freeBytes
  }

  planSweep(delayMs = graceMs.file): void {
    if (this.#isSweepPlanned) return
    this.#isSweepPlanned = true
    this.#options.after(delayMs, () => {
      this.#isSweepPlanned = false
      const step = () =>
        this.#sweepOne(this.#onDisk, graceMs.file) || this.#sweepOne(this.#inPages, graceMs.pages)
      let swept = 0
      while (swept < sweptMax && this.#table.transact(step)) swept++
      if (this.#table.get(variable.retiredBytes) > 0) this.planSweep(swept < sweptMax ? graceMs.file : 0)
    })
  }

  #sweepOne({ oldest: row }: RowList, ageMsMin: number): boolean {
    if (row === noRow || this.#options.now() - this.#table.get(row + entry.retiredAt) < ageMsMin) return false
    if (this.#isRead(row)) this.prolong(row)
    else this.#free(row)
    return true
  }

  #free(row: number): void {
    const table = this.#table
    const descriptor = table.get(row + entry.descriptor) - 1
    const number = table.get(row + entry.fileNumber)
    this.#listOf(row).remove(row)
    table.add(variable.retiredBytes, -memoryOf(table, row))
    if (descriptor >= 0) table.add(variable.descriptors, -1)
    else this.#pages.free(table.get(row + entry.bodyPage), table.get(row + entry.bodyBytes))
    this.#pages.free(table.get(row + entry.headPage), table.get(row + entry.headBytes))
    table.delete(row)
    // A rollback could neither restore overwritten pages nor reopen the file.
    table.commit()
    if (descriptor >= 0) this.#options.files!.remove({ descriptor, number })
  }

  #isRead(row: number): boolean {
    return this.#options.counts.get(this.#table.get(row + entry.id)) > 0
  }

  #listOf(row: number): RowList {
    return isOnDisk(this.#table, row) ? this.#onDisk : this.#inPages
  }
}
