// Shared memory for heads and bodies, as chains of equal pages. Any free pages will do, so no gap is wasted.

import { copyShared } from '../../../base/io/threads/copy-shared.ts'
import type { SharedTable } from '../../../base/io/threads/row-table.ts'
import { pageBytes, pageLinksAt, pagesFor, variable } from './layout.ts'

/** The bytes of a chain, with one view for each run of adjacent pages. */
export type Runs = readonly Buffer[]

/** Every method needs a transaction. */
export class Pages {
  readonly #table: SharedTable
  readonly #memory: SharedArrayBuffer

  constructor(table: SharedTable, memory: SharedArrayBuffer) {
    this.#table = table
    this.#memory = memory
  }

  get usedBytes(): number {
    return this.#table.get(variable.usedPages) * pageBytes
  }

  get freeBytes(): number {
    return this.#memory.byteLength - this.usedBytes
  }

  /** Returns the first page. The caller has checked `freeBytes`. */
  allocate(bytes: number): number {
    const first = this.#table.integer(variable.freePage)
    this.#table.set(variable.freePage, this.#skip(first, pagesFor(bytes)))
    this.#table.add(variable.usedPages, pagesFor(bytes))
    return first
  }

  free(first: number, bytes: number): void {
    if (bytes === 0) return
    const table = this.#table
    const last = this.#skip(first, pagesFor(bytes) - 1)
    table.set(pageLinksAt + last, table.get(variable.freePage) - last - 1)
    table.set(variable.freePage, first)
    table.add(variable.usedPages, -pagesFor(bytes))
  }

  runsOf(first: number, bytes: number): Runs {
    const runs: Buffer[] = []
    for (let [page, left] = [first, bytes]; left > 0;) {
      let count = 1
      while (count * pageBytes < left && this.#skip(page + count - 1, 1) === page + count) count++
      runs.push(Buffer.from(this.#memory, page * pageBytes, Math.min(left, count * pageBytes)))
      left -= count * pageBytes
      page = this.#skip(page + count - 1, 1)
    }
    return runs
  }

  /** A link is the gap to the next page, so untouched memory is one chain of free pages. */
  #skip(from: number, count: number): number {
    let page = from
    for (let i = 0; i < count; i++) page += 1 + this.#table.integer(pageLinksAt + page)
    return page
  }
}

/** Fills `target` with the bytes from `start` on. */
export function readRuns(runs: Runs, start: number, target: Uint8Array): void {
  let at = -start
  for (const run of runs) {
    if (at >= target.length) return
    if (at >= 0) copyShared(run, at === 0 ? target : target.subarray(at))
    else if (at + run.length > 0) copyShared(run.subarray(-at), target)
    at += run.length
  }
}

export function writeRuns(runs: Runs, source: Uint8Array): void {
  let at = 0
  for (const run of runs) at += copyShared(source.subarray(at), run)
}
