// A doubly linked list of rows in a shared table.

import { noRow, type SharedTable } from '../../../base/io/threads/row-table.ts'

export class RowList {
  readonly #table: SharedTable
  readonly #oldestAt: number
  readonly #olderColumn: number

  /** The newest row is stored after the oldest one, and the column of the newer neighbour follows that of the older. */
  constructor(table: SharedTable, oldestAt: number, olderColumn: number) {
    this.#table = table
    this.#oldestAt = oldestAt
    this.#olderColumn = olderColumn
  }

  get oldest(): number {
    return this.#table.integer(this.#oldestAt)
  }

  after(row: number): number {
    return this.#table.integer(row + this.#olderColumn + 1)
  }

  push(row: number): void {
    this.#link(this.#table.integer(this.#oldestAt + 1), row)
    this.#link(row, noRow)
  }

  remove(row: number): void {
    this.#link(this.#table.integer(row + this.#olderColumn), this.after(row))
  }

  makeNewest(row: number): void {
    this.remove(row)
    this.push(row)
  }

  #link(older: number, newer: number): void {
    this.#table.set(older === noRow ? this.#oldestAt : older + this.#olderColumn + 1, newer)
    this.#table.set(newer === noRow ? this.#oldestAt + 1 : newer + this.#olderColumn, older)
  }
}
