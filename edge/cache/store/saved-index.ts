// What all threads know of the saved cache: the URLs that have records on disk, and which of these are not loaded yet.
// Only the saver thread touches the files (edge/io/saved-cache/). The others ask it through this table.

import { within } from '../../../base/concurrency/within.ts'
import type { Clock } from '../../../base/io/clock.ts'
import { noRow, SharedTable } from '../../../base/io/threads/row-table.ts'
import { SharedSignals } from '../../../base/io/threads/wake-signals.ts'
import { record, type StoreMemory, savedVariable as variable, wantedMax } from './layout.ts'

const phases = ['saving', 'listing', 'restoring', 'abandoned'] as const
/** Whether the records of the previous run may be used. Other edges may have accepted purges since. */
const verdicts = ['open', 'trusted', 'refused'] as const

/** Subjects of signals, besides the keys of URLs. */
const [toSaver, flushed] = [0, 1]
/** Time after the start for which requests also wait for the list of records, and for the verdict. */
const patienceMs = 5000

export class SavedIndex {
  readonly #table: SharedTable
  readonly #signals: SharedSignals
  readonly #clock: Clock
  #takenWanted = 0

  constructor(memory: StoreMemory['saved'], clock: Clock) {
    this.#table = new SharedTable(memory.table)
    this.#signals = new SharedSignals(memory.signals)
    this.#clock = clock
  }

  get phase(): (typeof phases)[number] {
    return phases[this.#table.integer(variable.phase)]!
  }

  set phase(next: (typeof phases)[number]) {
    if (next === 'listing') this.#announce(variable.patientUntil, this.#clock.now() + patienceMs)
    this.#announce(variable.phase, phases.indexOf(next))
  }

  get verdict(): (typeof verdicts)[number] {
    return verdicts[this.#table.integer(variable.verdict)]!
  }

  set verdict(next: (typeof verdicts)[number]) {
    this.#announce(variable.verdict, verdicts.indexOf(next))
  }

  get isRestoring(): boolean {
    const { phase } = this
    return phase === 'listing' || phase === 'restoring'
  }

  /** Asks the saver to load the records of a URL first. Returns undefined if there is nothing to wait for. */
  whenRestored(url: number, limitMs: number): Promise<void> | undefined {
    const table = this.#table
    if (!this.#isExpected(url)) return undefined
    table.transact(() => table.set(variable.wanted + (table.add(variable.wantedCount, 1) % wantedMax), url))
    return this.#until(url, () => !this.#isExpected(url), limitMs)
  }

  /** Whether the URL may have a record that is not loaded yet. */
  isPending(url: number): boolean {
    const table = this.#table
    return table.transact(() => {
      for (let row = table.first(url); row !== noRow; row = table.next(row))
        if (table.get(row + record.isPending) === 1) return true
      return this.phase === 'listing'
    })
  }

  /** Resolves when no response that has left the cache by now can come back from the disk. */
  async flush(): Promise<void> {
    const table = this.#table
    if (table.transact(() => this.phase !== 'listing' && table.get(variable.records) === 0)) return
    const ticket = table.transact(() => table.add(variable.askedFlushes, 1))
    this.#signals.notify(toSaver)
    const isDone = () => this.phase === 'abandoned' || table.get(variable.doneFlushes) >= ticket
    await this.#until(flushed, isDone, Number.POSITIVE_INFINITY)
  }

  // The other methods are for the saver thread.

  /** Resolves when a flush is requested or the verdict changes, and sometimes spuriously. */
  nextRequest(): Promise<void> {
    return this.#signals.next(toSaver)
  }

  /** Calls `flush` if a thread waits for one. */
  serveFlushes(flush: () => void): void {
    const table = this.#table
    const asked = table.transact(() => table.get(variable.askedFlushes))
    if (asked === table.get(variable.doneFlushes)) return
    flush()
    table.transact(() => table.set(variable.doneFlushes, asked))
    this.#signals.notify(flushed)
  }

  /** Returns the next URL for which a request waits. */
  takeWanted(): number | undefined {
    const table = this.#table
    return table.transact(() => {
      const count = table.get(variable.wantedCount)
      if (this.#takenWanted === count) return undefined
      this.#takenWanted = Math.max(this.#takenWanted, count - wantedMax) + 1
      return table.get(variable.wanted + (this.#takenWanted % wantedMax))
    })
  }

  /** Returns `noRow` if there are too many records. */
  add(url: number, isPending: boolean): number {
    const table = this.#table
    return table.transact(() => {
      const row = table.insert(url)
      if (row === noRow) return noRow
      table.set(row + record.isPending, Number(isPending))
      table.add(variable.records, 1)
      return row
    })
  }

  /** Ends the wait for a record that was loaded or dropped. */
  settle(row: number, url: number): void {
    if (this.#table.get(row + record.isPending) === 0) return
    this.#table.transact(() => this.#table.set(row + record.isPending, 0))
    this.#signals.notify(url)
  }

  delete(row: number): void {
    this.#table.transact(() => {
      this.#table.delete(row)
      this.#table.add(variable.records, -1)
    })
  }

  #isExpected(url: number): boolean {
    const table = this.#table
    return table.transact(() => {
      if (!this.isRestoring || this.verdict === 'refused') return false
      const isPatient = this.#clock.now() < table.get(variable.patientUntil)
      if (!isPatient && (this.phase === 'listing' || this.verdict === 'open')) return false
      return this.isPending(url)
    })
  }

  #announce(address: number, value: number): void {
    this.#table.transact(() => this.#table.set(address, value))
    this.#signals.notifyAll()
  }

  async #until(subject: number, isDone: () => boolean, limitMs: number): Promise<void> {
    const endsAt = this.#clock.now() + limitMs
    for (;;) {
      const changed = this.#signals.next(subject)
      const leftMs = endsAt - this.#clock.now()
      if (isDone() || leftMs <= 0) return
      await within(this.#clock, leftMs, changed)
    }
  }
}
