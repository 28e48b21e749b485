// The heads and restore points in the log of a store. Nothing else of its databases stays in memory.

import { dayMs } from '../../../../base/time-units.ts'
import { contentOf, type StoreLog } from '../../../../services/key-value/store-log.ts'
import { pageBytes } from '../../api/database-limits.ts'
import { decodeRecords, type Head, type PageRecord, type Point } from './page-records.ts'

export const pointTtlMs = 7 * dayMs
const pointsMax = 5000

export class Catalog {
  readonly heads = new Map<string, Head>()
  readonly #log: StoreLog
  readonly #points: Point[] = []
  #snapshot: { readonly index: number; readonly droppedUpTo: number | undefined }

  constructor(log: StoreLog) {
    this.#log = log
    this.#snapshot = readSnapshot(log)
  }

  /** Whether a snapshot without `dropped` has arrived since, which lacks an unknown number of the points. */
  get isOutdated(): boolean {
    if (this.#snapshot.index === this.#log.snapshot?.index) return false
    const snapshot = readSnapshot(this.#log)
    if (snapshot.droppedUpTo !== undefined) this.#snapshot = snapshot
    return snapshot.droppedUpTo === undefined
  }

  /** Applying the same records again has no effect. */
  apply(record: PageRecord): void {
    if (record.kind === 'head' && record.head.version === 0) this.heads.delete(record.database)
    else if (record.kind === 'head') this.heads.set(record.database, record.head)
    else if (record.kind === 'point' && record.point.serial > (this.#points.at(-1)?.serial ?? 0)) {
      this.#points.push(record.point)
      if (this.#points.length > pointsMax) this.#points.shift()
    }
  }

  get bytes(): number {
    return [...this.heads.values()].reduce((sum, { pageCount }) => sum + pageCount * pageBytes, 0)
  }

  /** Whether points have expired since the last snapshot, and the log is much larger than the databases. */
  hasShrunk(date: number): boolean {
    return this.droppedUpTo(date) > (this.#snapshot.droppedUpTo ?? 0) && this.#log.bytes > 1.5 * this.bytes
  }

  get lastSerial(): number {
    return Math.max(this.#snapshot.droppedUpTo ?? 0, this.#points.at(-1)?.serial ?? 0)
  }

  /** Returns the serial number up to which points are gone. A point from the future expires with a later one. */
  droppedUpTo(date: number): number {
    if (this.isOutdated) return this.lastSerial
    let upTo = (this.#points[0]?.serial ?? 1) - 1
    for (const { at, serial } of this.#points) {
      if (at <= date - pointTtlMs) upTo = serial
      else if (at <= date) break
    }
    return Math.max(this.#snapshot.droppedUpTo ?? 0, upTo)
  }

  /** Returns the points of all databases, oldest first. */
  points(date: number): Point[] {
    const droppedUpTo = this.droppedUpTo(date)
    return this.#points.filter(({ serial }) => serial > droppedUpTo)
  }
}

function readSnapshot(log: StoreLog): { index: number; droppedUpTo: number | undefined } {
  if (log.snapshot === undefined) return { index: 0, droppedUpTo: undefined }
  const first = decodeRecords(contentOf(log, 0)).next().value?.[0]
  return { index: log.snapshot.index, droppedUpTo: first?.kind === 'dropped' ? first.upTo : undefined }
}
