// A hash table with rows of numbers in shared memory, which threads change in transactions.
//
// A transaction holds a lock and keeps an undo log. If its thread ends halfway, the next one rolls it back.
//
// Everything is addressed by its index in one array: first the caller's own variables, later the rows. A row keeps its
// address, and several rows may have the same key.

import { randomInt } from 'node:crypto'
import { assert } from '../../fault.ts'
import { wideHash } from '../../seeded-hash.ts'
import { allocateMutex, type MutexMemory, SharedMutex } from './robust-mutex.ts'

interface Shape {
  readonly variables: number
  /** Includes the two columns before `firstColumn`. */
  readonly columns: number
  readonly rowsMax: number
  readonly buckets: number
}

export interface TableMemory extends Shape {
  /** A buffer, because the clone of a typed array keeps only 32 bits of its size. */
  readonly words: SharedArrayBuffer
  /** The used length of the log, followed by pairs of an address and the earlier value. */
  readonly undoLog: Float64Array<SharedArrayBuffer>
  readonly mutex: MutexMemory
  readonly seeds: readonly [number, number]
}

export const noRow = 0
export const keyColumn = 0
const nextColumn = 1
export const firstColumn = 2
const [freeRowAt, rowsAt, serialAt] = [0, 1, 2]
export const firstVariable = 3
const changesMax = 255
const keySpace = 2 ** 52

/** Call this in the thread that starts the others. The kernel provides each page when it is first written. */
export function allocateTable(shape: Shape): TableMemory {
  const { variables, buckets, rowsMax, columns } = shape
  const numbers = (count: number) => new Float64Array(new SharedArrayBuffer(8 * count))
  return {
    ...shape,
    words: numbers(firstVariable + variables + buckets + rowsMax * columns).buffer,
    undoLog: numbers(1 + 2 * changesMax),
    mutex: allocateMutex(),
    seeds: [randomInt(2 ** 30), randomInt(2 ** 30)],
  }
}

export class SharedTable {
  readonly #memory: TableMemory
  readonly #words: Float64Array
  readonly #undoLog: Float64Array
  readonly #mutex: SharedMutex
  readonly #bucketsAt: number
  readonly #firstRow: number
  #isLocked = false

  constructor(memory: TableMemory) {
    this.#memory = memory
    this.#words = new Float64Array(memory.words)
    this.#undoLog = memory.undoLog
    this.#mutex = new SharedMutex(memory.mutex, () => this.#rollBack())
    this.#bucketsAt = firstVariable + memory.variables
    this.#firstRow = this.#bucketsAt + memory.buckets
  }

  /** Returns a secret hash of 52 bits. The same name has another key below each `parent`. */
  keyOf(name: string, parent = 0): number {
    const { seeds } = this.#memory
    return wideHash(name, seeds[0] ^ (parent / 2 ** 32), seeds[1] ^ parent) || keySpace
  }

  /** Runs `action`, and rolls back if it throws. A nested call joins the outer transaction. */
  transact<Result>(action: () => Result): Result {
    if (!this.begin()) return action()
    try {
      return action()
    } catch (error) {
      this.#rollBack()
      throw error
    } finally {
      this.end()
    }
  }

  /** Begins a transaction, for hot paths that cannot throw. Returns false if nested; otherwise `end` must follow. */
  begin(): boolean {
    if (this.#isLocked) return false
    this.#mutex.lockWithoutTimeout()
    return (this.#isLocked = true)
  }

  end(): void {
    this.commit()
    this.#isLocked = false
    this.#mutex.unlock()
  }

  /** Makes the changes so far final. A loop calls this after each step, because the undo log is short. */
  commit(): void {
    this.#undoLog[0] = 0
  }

  /** Outside a transaction, the value is only a hint. */
  get(address: number): number {
    return this.#words[address]!
  }

  /** For addresses and page numbers, which V8 would otherwise box and convert at each use. */
  integer(address: number): number {
    return this.#words[address]! | 0
  }

  set(address: number, value: number): void {
    const before = this.#words[address]!
    if (before === value) return
    const log = this.#undoLog
    const length = log[0]! | 0
    assert(this.#isLocked && length < 2 * changesMax, 'changes belong to a short transaction')
    log[length + 1] = address
    log[length + 2] = before
    log[0] = length + 2
    this.#words[address] = value
  }

  add(address: number, amount: number): number {
    const sum = this.get(address) + amount
    this.set(address, sum)
    return sum
  }

  /** Returns a number that increases strictly across all threads. */
  nextSerial(): number {
    return this.add(serialAt, 1)
  }

  /** Returns the newest row with this key, or `noRow`. */
  first(key: number): number {
    return this.#search(this.integer(this.#bucketOf(key)), key)
  }

  /** Returns the next older row with the same key, or `noRow`. */
  next(row: number): number {
    return this.#search(this.integer(row + nextColumn), this.get(row + keyColumn))
  }

  /** Returns a row of zeros, or `noRow` if the table is full. */
  insert(key: number): number {
    const { rowsMax, columns } = this.#memory
    let row = this.integer(freeRowAt)
    if (row !== noRow) this.set(freeRowAt, this.get(row + nextColumn))
    else if (this.get(rowsAt) < rowsMax) row = this.#firstRow + ((this.add(rowsAt, 1) - 1) | 0) * columns
    else return noRow
    const bucket = this.#bucketOf(key)
    this.set(row + keyColumn, key)
    this.set(row + nextColumn, this.get(bucket))
    this.set(bucket, row)
    return row
  }

  /** Hides the row from key lookups, but keeps its values. */
  hide(row: number): void {
    const key = this.get(row + keyColumn)
    if (key === 0) return
    let link = this.#bucketOf(key)
    while (this.get(link) !== row) link = this.integer(link) + nextColumn
    this.set(link, this.get(row + nextColumn))
    this.set(row + keyColumn, 0)
  }

  delete(row: number): void {
    this.hide(row)
    for (let column = firstColumn; column < this.#memory.columns; column++) this.set(row + column, 0)
    this.set(row + nextColumn, this.get(freeRowAt))
    this.set(freeRowAt, row)
  }

  /** Visits the rows with a value other than 0, each in its own transaction, so that no thread waits long. */
  forEachWith(column: number, value: number, visit: (row: number) => void): void {
    const { columns } = this.#memory
    const end = this.#firstRow + this.transact(() => this.get(rowsAt)) * columns
    for (let row = this.#firstRow; row < end; row += columns)
      if (this.get(row + column) === value)
        this.transact(() => this.get(row + column) === value && visit(row))
  }

  #bucketOf(key: number): number {
    return this.#bucketsAt + ((key & 0x3fffffff) % this.#memory.buckets)
  }

  #search(from: number, key: number): number {
    let row = from
    while (row !== noRow && this.get(row + keyColumn) !== key) row = this.integer(row + nextColumn)
    return row
  }

  #rollBack(): void {
    const log = this.#undoLog
    for (let at = log[0]!; at > 0; log[0] = at -= 2) this.#words[log[at - 1]!] = log[at]!
  }
}
