// The batches of the request log in SQLite. When the file is full, the largest site loses its oldest batch.

import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import type { DateRange } from '../../../base/clock-history.ts'
import { DatabaseDamage, inOneStep } from '../../../base/io/database.ts'
import type { Work } from '../../../base/work-in-steps.ts'
import type { Batch } from '../request-sampler.ts'

/** `gaps` has the time up to which lines may be missing: by tenure, and under '' for all. */
export const schema = `
  PRAGMA secure_delete = ON;
  PRAGMA cache_size = -512;
  CREATE TABLE IF NOT EXISTS batches (
    id INTEGER PRIMARY KEY, tenure TEXT, lastAt INTEGER, bytes INTEGER, checksum INTEGER, text TEXT);
  CREATE INDEX IF NOT EXISTS batchesByTime ON batches (tenure, lastAt, id, bytes);
  CREATE TABLE IF NOT EXISTS gaps (tenure TEXT PRIMARY KEY, untilAt INTEGER) WITHOUT ROWID;`

const queries = {
  insert: 'INSERT INTO batches VALUES (NULL, ?, ?, ?, ?, ?)',
  remove: `DELETE FROM batches WHERE id IN (
    SELECT id FROM batches WHERE tenure = ? AND lastAt >= ? AND lastAt < ? ORDER BY lastAt LIMIT ?)
    RETURNING lastAt, bytes`,
  next: `SELECT id, lastAt, checksum, text FROM batches WHERE tenure = ? AND (lastAt, id) > (?, ?)
    ORDER BY lastAt, id LIMIT 8`,
  sizes: 'SELECT tenure, sum(bytes) AS bytes FROM batches GROUP BY tenure',
  used: `SELECT (page_count - freelist_count) * page_size AS bytes
    FROM pragma_page_count, pragma_freelist_count, pragma_page_size`,
  addGap: 'INSERT INTO gaps VALUES (?, ?) ON CONFLICT DO UPDATE SET untilAt = max(untilAt, excluded.untilAt)',
  gap: "SELECT max(untilAt) AS untilAt FROM gaps WHERE tenure IN ('', ?)",
  limitGaps: 'UPDATE gaps SET untilAt = min(untilAt, ?)',
  expireGaps: "DELETE FROM gaps WHERE tenure != '' AND untilAt < ?",
}

type Row = { id: number; tenure: string; lastAt: number; bytes: number; checksum: number; text: string }

/** Small, because each transaction blocks the main thread. */
const stepBytes = 64 * 1024

/** All methods throw the errors of SQLite. */
export class BatchTable {
  readonly database: DatabaseSync
  readonly #sql: Record<keyof typeof queries, StatementSync>
  readonly #sizes: Map<string, number>

  constructor(database: DatabaseSync) {
    this.database = database
    const prepared = Object.entries(queries).map(([name, text]) => [name, database.prepare(text)])
    this.#sql = Object.fromEntries(prepared)
    this.#sizes = new Map((this.#sql.sizes.all() as Row[]).map(({ tenure, bytes }) => [tenure, bytes]))
  }

  /** Empties `batches`. The pages in use exceed `bytesMax` by at most one transaction. */
  *add(batches: Batch[], bytesMax: number): Work<void> {
    while (batches.length > 0) {
      inOneStep(this.database, () => {
        for (let bytes = 0; bytes < stepBytes && batches.length > 0;) bytes += this.#insert(batches.shift()!)
        while (this.#sizes.size > 0 && (this.#sql.used.get() as Row).bytes > bytesMax) this.#evict()
      })
      yield
    }
  }

  /** Also deletes the batches that a wrong clock has dated in the future. */
  *expire({ earliest, latest }: DateRange, now: number): Work<void> {
    for (const tenure of this.#sizes.keys()) {
      do yield
      while (
        this.#remove(tenure, 0, earliest, 8).length + this.#remove(tenure, latest, Infinity, 8).length >
        0
      )
    }
    this.#sql.expireGaps.run(earliest)
    // The clock may have been ahead.
    this.#sql.limitGaps.run(Math.ceil(now))
    this.addGap('', earliest)
    // The write-ahead log still has the deleted lines.
    this.database.exec('PRAGMA wal_checkpoint(TRUNCATE)')
  }

  /** Returns the next few batches after a position, in the order of time. */
  after(tenure: string, { lastAt, id }: Pick<Row, 'lastAt' | 'id'>): Pick<Row, 'lastAt' | 'id' | 'text'>[] {
    const rows = this.#sql.next.all(tenure, lastAt, id) as Row[]
    if (rows.some(({ text, checksum }) => crc32(`${text}`, crc32(tenure)) !== checksum))
      throw new DatabaseDamage('a batch of requests has a wrong checksum')
    return rows
  }

  addGap(tenure: string, untilAt: number): void {
    this.#sql.addGap.run(tenure, Math.ceil(untilAt))
  }

  /** Returns the time from which no batch is missing; undefined for a new file. */
  beginsAt(tenure: string): number | undefined {
    return (this.#sql.gap.get(tenure) as { untilAt: number | null }).untilAt ?? undefined
  }

  #insert({ tenure, lastAt, text }: Batch): number {
    const bytes = Buffer.byteLength(text)
    this.#sql.insert.run(tenure, lastAt, bytes, crc32(text, crc32(tenure)), text)
    this.#sizes.set(tenure, (this.#sizes.get(tenure) ?? 0) + bytes)
    return bytes
  }

  #evict(): void {
    const [tenure] = [...this.#sizes].reduce((most, next) => (next[1] > most[1] ? next : most))
    const [removed] = this.#remove(tenure, 0, Infinity, 1)
    if (removed === undefined) throw new DatabaseDamage('the index of requests is incomplete')
    this.addGap(tenure, removed.lastAt)
  }

  #remove(tenure: string, fromAt: number, beforeAt: number, countMax: number): Row[] {
    const rows = this.#sql.remove.all(tenure, fromAt, beforeAt, countMax) as Row[]
    const left = rows.reduce((sum, { bytes }) => sum - bytes, this.#sizes.get(tenure) ?? 0)
    if (left > 0) this.#sizes.set(tenure, left)
    else this.#sizes.delete(tenure)
    return rows
  }
}
