// The life of the responses in the cache, which all threads share:
//
//   requested ─ arriving ─ stored ─ retired ─ freed
//
// An entry exists from the request to the origin on, so that other requests can wait for it and an invalidation can
// mark it. One that fails or is outdated is retired without ever being stored.

import { keyColumn, noRow, SharedTable } from '../../../base/io/threads/row-table.ts'
import { SharedSignals } from '../../../base/io/threads/wake-signals.ts'
import type { BodyFile } from './body-files.ts'
import { entry, memoryFor, type StoreMemory, state, unsaved, variable } from './layout.ts'
import { Pages, writeRuns } from './pages.ts'
import { type EntriesOptions, isOnDisk, memoryOf, RetiredEntries } from './retired-entries.ts'
import { RowList } from './row-list.ts'
import { SiteShares } from './site-shares.ts'

/** Keys of the table, and the number of a slice as in `entry.slice`. */
export interface Address {
  readonly site: number
  readonly url: number
  readonly slice: number
}

/** More than the usual combinations of language and coding. Beyond that, an origin varies by user. */
const variantsMax = 16

/** All methods but `releaseAllOf` need a transaction, and may commit it. */
export class Entries {
  readonly table: SharedTable
  readonly pages: Pages
  readonly shares: SiteShares
  /** Notified under the id of an entry while it is being fetched. */
  readonly signals: SharedSignals
  readonly options: EntriesOptions
  readonly #storedBytesMax: number
  readonly #firstFileNumber: number
  readonly #retired: RetiredEntries
  /** Stored bodies on the disk, by their last use. */
  readonly #files: RowList

  constructor(memory: StoreMemory, options: EntriesOptions) {
    this.table = new SharedTable(memory.table)
    this.pages = new Pages(this.table, memory.pages)
    this.shares = new SiteShares(this.table)
    this.signals = new SharedSignals(memory.signals)
    this.options = options
    this.#storedBytesMax = memory.storedBytesMax
    this.#firstFileNumber = memory.firstFileNumber
    this.#retired = new RetiredEntries(this.table, this.pages, memory.storedBytesMax, options)
    this.#files = new RowList(this.table, variable.oldestFile, entry.olderFile)
  }

  /** Returns the variants of a resource, the newest first. */
  storedAt(url: number, slice: number): number[] {
    const { table } = this
    const rows = []
    for (let row = table.first(url); row !== noRow; row = table.next(row))
      if (table.get(row + entry.slice) === slice && this.isIn(row, state.stored)) rows.push(row)
    if (rows.length > 1) rows.sort((a, b) => table.get(b + entry.version) - table.get(a + entry.version))
    return rows
  }

  isIn(row: number, wanted: number): boolean {
    return this.table.get(row + entry.state) === wanted
  }

  nextFileNumber(): number {
    return this.#firstFileNumber + this.table.add(variable.createdFiles, 1)
  }

  isFileOfThisRun(number: number): boolean {
    const index = number - this.#firstFileNumber
    return index > 0 && index <= this.table.get(variable.createdFiles)
  }

  /** Returns `noRow` if the table is full. */
  request({ site, url, slice }: Address, flight = 0): number {
    const { table } = this
    const row = table.insert(url)
    if (row === noRow) return noRow
    table.set(row + entry.id, table.nextSerial())
    table.set(row + entry.state, state.requested)
    table.set(row + entry.site, site)
    table.set(row + entry.slice, slice)
    table.set(row + entry.flight, flight)
    table.set(row + entry.fetcher, this.options.counts.member)
    return row
  }

  /** Reserves room for the body, in pages or in the given file. Returns false if there is none. */
  arrive(row: number, head: Uint8Array, variant: number, bodyBytes: number, file?: BodyFile): boolean {
    const { table } = this
    if (!this.#retired.makeRoom(memoryFor(head.length, file === undefined ? bodyBytes : 0))) return false
    if (file !== undefined && !this.#makeRoomOnDisk(bodyBytes)) return false
    this.#writeHead(row, head)
    table.set(row + entry.state, state.arriving)
    table.set(row + entry.variant, variant)
    table.set(row + entry.bodyBytes, bodyBytes)
    if (file === undefined) table.set(row + entry.bodyPage, this.pages.allocate(bodyBytes))
    else {
      table.set(row + entry.descriptor, file.descriptor + 1)
      table.set(row + entry.fileNumber, file.number)
      table.add(variable.descriptors, 1)
      this.#countFile(row, 1)
    }
    return true
  }

  /** Stores an entry whose body is complete, in place of the same variant. */
  store(row: number): void {
    const { table } = this
    if (table.get(row + entry.isOutdated) === 1 || !this.shares.add(row, memoryOf(table, row))) {
      this.retire(row)
      return
    }
    const others = this.storedAt(table.get(row + keyColumn), table.get(row + entry.slice))
    this.#leaveFlight(row, state.stored)
    if (isOnDisk(table, row)) this.#files.push(row)
    if (table.get(row + entry.slice) > 0) table.add(variable.slices, 1)
    if (others.length > 0) table.set(row + entry.isSeen, 1)
    const same = others.find(other => table.get(other + entry.variant) === table.get(row + entry.variant))
    this.#noteChange(row, same === undefined ? unsaved.first : unsaved.refreshed)
    const replaced = same ?? others[variantsMax - 1]
    if (replaced !== undefined) this.retire(replaced)
    this.#evict()
  }

  /** Replaces the head of a requested or stored entry, if there is room. */
  setHead(row: number, head: Uint8Array): void {
    if (!this.#retired.makeRoom(memoryFor(head.length, 0))) return
    const bytesBefore = memoryOf(this.table, row)
    this.#writeHead(row, head)
    if (!this.isIn(row, state.stored)) return
    this.#noteChange(row, unsaved.refreshed)
    this.shares.resize(row, memoryOf(this.table, row) - bytesBefore)
    this.#evict()
  }

  /** Deletes a requested entry. */
  cancel(row: number): void {
    this.#freeHead(row)
    this.table.delete(row)
  }

  /** A stored response is removed. One in progress will not be stored, and no further request joins it. */
  invalidate(row: number): void {
    if (this.isIn(row, state.stored)) this.retire(row)
    else {
      this.table.set(row + entry.isOutdated, 1)
      this.table.hide(row)
      this.table.commit()
    }
  }

  retire(row: number): void {
    const { table } = this
    if (this.isIn(row, state.stored)) {
      this.#noteChange(row, 0)
      this.shares.remove(row, memoryOf(table, row))
      if (isOnDisk(table, row)) this.#files.remove(row)
      if (table.get(row + entry.slice) > 0) table.add(variable.slices, -1)
    }
    if (isOnDisk(table, row)) this.#countFile(row, -1)
    this.#leaveFlight(row, state.retired)
    table.hide(row)
    this.#retired.add(row)
    table.commit()
  }

  /** Delays the eviction of a file, and the end of a retired entry. */
  noteUse(row: number): void {
    if (this.isIn(row, state.retired)) this.#retired.prolong(row)
    else if (this.isIn(row, state.stored) && isOnDisk(this.table, row)) this.#files.makeNewest(row)
  }

  /** Fails the fetches of a thread that has ended, and takes over its sweeping. */
  releaseAllOf(member: number): void {
    this.table.forEachWith(entry.fetcher, member, row =>
      this.isIn(row, state.requested) ? this.cancel(row) : this.retire(row),
    )
    this.#retired.planSweep()
    this.signals.notifyAll()
  }

  #noteChange(row: number, reason: number): void {
    this.table.set(row + entry.unsaved, reason)
    this.table.add(variable.changes, 1)
  }

  #leaveFlight(row: number, next: number): void {
    this.table.set(row + entry.state, next)
    this.table.set(row + entry.flight, 0)
    this.table.set(row + entry.fetcher, 0)
  }

  #writeHead(row: number, head: Uint8Array): void {
    const { table, pages } = this
    const page = pages.allocate(head.length)
    writeRuns(pages.runsOf(page, head.length), head)
    this.#freeHead(row)
    table.set(row + entry.headPage, page)
    table.set(row + entry.headBytes, head.length)
    table.set(row + entry.version, table.nextSerial())
  }

  #freeHead(row: number): void {
    this.pages.free(this.table.get(row + entry.headPage), this.table.get(row + entry.headBytes))
  }

  #evict(): void {
    while (this.table.get(variable.storedBytes) > this.#storedBytesMax) this.retire(this.shares.nextVictim())
  }

  #countFile(row: number, sign: 1 | -1): void {
    this.table.add(variable.files, sign)
    this.table.add(variable.diskBytes, sign * this.table.get(row + entry.bodyBytes))
  }

  #makeRoomOnDisk(bytes: number): boolean {
    const { table } = this
    const { bytesMax, filesMax } = this.options.files!
    if (table.get(variable.descriptors) >= 2 * filesMax) return false
    while (table.get(variable.diskBytes) + bytes > bytesMax || table.get(variable.files) >= filesMax) {
      if (this.#files.oldest === noRow) return false
      this.retire(this.#files.oldest)
    }
    return true
  }
}
