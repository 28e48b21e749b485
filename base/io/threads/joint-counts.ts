// Exact counts of what all threads hold together, such as open requests. Each thread has its own part of a count, which
// the main thread releases when that thread ends.

import type { Share } from '../../limits/fair-share.ts'
import { type Link, topic } from './link.ts'
import { allocateTable, firstColumn, keyColumn, noRow, SharedTable, type TableMemory } from './row-table.ts'
import type { ThreadGroup } from './thread-group.ts'
import { allocateSignals, SharedSignals, type SignalMemory } from './wake-signals.ts'

export interface CountsMemory {
  readonly table: TableMemory
  readonly signals: SignalMemory
  /** Number of the thread that may use this object. */
  readonly member: number
}

const [memberColumn, countColumn, groupColumn] = [firstColumn, firstColumn + 1, firstColumn + 2]
/** The member that holds the sizes of groups, and the counts of no particular thread. */
const nobody = -1

/** Only counts above zero take a row. */
function allocateCounts(): CountsMemory {
  const table = allocateTable({ variables: 0, columns: groupColumn + 1, rowsMax: 2 ** 21, buckets: 2 ** 14 })
  return { table, signals: allocateSignals(), member: 1 }
}

export class SharedCounts {
  readonly member: number
  /** Signals for threads waiting on a count. All waiters are notified when a thread exits. */
  readonly signals: SharedSignals
  readonly #memory: CountsMemory
  readonly #table: SharedTable

  constructor(memory = allocateCounts()) {
    this.member = memory.member
    this.signals = new SharedSignals(memory.signals)
    this.#memory = memory
    this.#table = new SharedTable(memory.table)
  }

  /** Returns the argument of the constructor for another thread. */
  invite(): CountsMemory {
    return { ...this.#memory, member: 1 + this.nextSerial() }
  }

  nextSerial(): number {
    return this.atomically(() => this.#table.nextSerial())
  }

  keyOf(name: string, parent?: number): number {
    return this.#table.keyOf(name, parent)
  }

  atomically<Result>(action: () => Result): Result {
    return this.#table.transact(action)
  }

  get(key: number): number {
    const isOutermost = this.#table.begin()
    const sum = this.#sum(key)
    if (isOutermost) this.#table.end()
    return sum
  }

  /** Returns how many other threads have a part above zero and below `bound`. */
  othersBelow(key: number, bound: number): number {
    const table = this.#table
    return this.atomically(() => {
      let threads = 0
      for (let row = table.first(key); row !== noRow; row = table.next(row))
        if (table.get(row + memberColumn) !== this.member && table.get(row + countColumn) < bound) threads++
      return threads
    })
  }

  /**
   * Changes this thread's part. The count `group` is the number of its keys that are above zero. Returns false if
   * there is no room for another count.
   */
  add(key: number, amount: number, group = 0): boolean {
    const isOutermost = this.#table.begin()
    const isAdded = this.#add(key, this.member, amount, group)
    if (isOutermost) this.#table.end()
    return isAdded
  }

  /** Like `add`, for a count that one thread may raise and another lower. It outlasts these threads. */
  addUnowned(key: number, amount: number): boolean {
    return this.atomically(() => this.#add(key, nobody, amount, 0))
  }

  limit(name: string, max: number): Share {
    const key = this.keyOf(name)
    return {
      acquire: amount => this.atomically(() => this.#sum(key) + amount <= max && this.add(key, amount)),
      release: amount => void this.add(key, -amount),
    }
  }

  releaseAllOf(member: number): void {
    const table = this.#table
    table.forEachWith(memberColumn, member, row =>
      this.#add(table.get(row + keyColumn), member, -table.get(row + countColumn), 0),
    )
    this.signals.notifyAll()
  }

  #sum(key: number): number {
    const table = this.#table
    let sum = 0
    for (let row = table.first(key); row !== noRow; row = table.next(row)) sum += table.get(row + countColumn)
    return sum
  }

  #add(key: number, member: number, amount: number, group: number): boolean {
    const table = this.#table
    const first = table.first(key)
    let row = first
    while (row !== noRow && table.get(row + memberColumn) !== member) row = table.next(row)
    if (row === noRow) {
      if (amount <= 0) return true
      row = table.insert(key)
      if (row === noRow) return false
      table.set(row + memberColumn, member)
      table.set(row + groupColumn, group)
      if (first === noRow && group !== 0) this.#add(group, nobody, 1, 0)
    }
    if (table.add(row + countColumn, amount) > 0) return true
    const left = table.get(row + groupColumn)
    table.delete(row)
    if (left !== 0 && table.first(key) === noRow) this.#add(left, nobody, -1, 0)
    return true
  }
}

const countsTopic = (name: string) => topic<undefined, CountsMemory>(`${name}.counts`)

/** Lets the threads of a group call `openCounts` with the same name. */
export function shareCounts(group: ThreadGroup, name: string, counts: SharedCounts): void {
  group.handle(countsTopic(name), (_, { link }) => {
    const memory = counts.invite()
    link.onClose(() => counts.releaseAllOf(memory.member))
    return memory
  })
}

export async function openCounts(link: Link, name: string): Promise<SharedCounts> {
  return new SharedCounts(await link.call(countsTopic(name), undefined))
}
