// The storage behind a partition store: numbered rows, in memory here and on disk in `io/record-store.ts`.
//
// The partition store holds an index and reads a record only when it is requested, so large proofs need no
// memory. It chooses the row numbers and can therefore replace a record atomically.

import { encodeRecord, type SignedRecord } from './record.ts'
import type { Attribution } from './validate-record.ts'

export type Row = { readonly row: number; readonly record: SignedRecord; readonly attribution: Attribution }

/** The fields of a row that the index needs. */
export type Listed = Pick<SignedRecord, 'key' | 'publisher' | 'sequence' | 'expiresAt'> & {
  readonly row: number
  /** Size of the encoded record. */
  readonly sizeBytes: number
  readonly attribution: Attribution
}

export function listed({ row, record, attribution }: Row): Listed {
  const { key, publisher, sequence, expiresAt } = record
  return { row, key, publisher, sequence, expiresAt, sizeBytes: encodeRecord(record).length, attribution }
}

export interface RecordStore {
  /** Returns the rows of an earlier run. Damaged records are detected when they are read. */
  load(): Iterable<Listed>
  /**
   * Replaces the row. Returns true if the record survives the end of this process, false if there is no room.
   */
  write(row: Row): boolean
  /** Returns undefined if the record is damaged. */
  read(row: number): SignedRecord | undefined
  /** A row that cannot be removed now may reappear with the next `load`. */
  remove(rows: readonly number[]): void
}

export function createMemoryStore(): RecordStore {
  const rows = new Map<number, Row>()
  return {
    load: () => [...rows.values()].map(listed),
    write: row => Boolean(rows.set(row.row, row)),
    read: row => rows.get(row)?.record,
    remove: gone => {
      for (const row of gone) rows.delete(row)
    },
  }
}
