// What the databases of a site need of the place that keeps their pages: a store's log, or a file of `inxt dev`.

import type { Head, Point, RecordBatches } from './page-records.ts'

/** Calls must not overlap. All may throw Faults. */
export interface PageStore {
  headOf(database: string): Head
  /** Returns by how much all databases together may still grow. */
  freeBytes(): number
  /** Stores all records or none. The working copy is then outdated, until `markCopied` or `copy`. */
  write(database: string, before: Head, records: RecordBatches): Promise<void>
  isCopied(database: string): boolean
  /** Brings the working copy up to date. SQLite must have closed its files. */
  copy(database: string): Promise<void>
  /** Notes that SQLite itself has made the last change in the working copy. */
  markCopied(database: string): void
  /** Makes the next `copy` begin from nothing. */
  discardCopies(): void
  /** Missing if the store keeps no restore points. */
  readonly history?: History
}

export interface History {
  /** Returns the points of all databases, oldest first. */
  points(): readonly Point[]
  lastSerial(): number
  pagesAt(point: Point): RecordBatches
}
