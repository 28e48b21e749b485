// Snapshots and restores, which both select records from the log. One pass numbers the records and finds the wanted
// ones, and a second pass yields them, so only their numbers are in memory.

import { Fault } from '../../../../base/fault.ts'
import { pageBytes } from '../../api/database-limits.ts'
import type { LogView } from './log-view.ts'
import type { PageRecord, Point } from './page-records.ts'

export interface Retention {
  readonly droppedUpTo: number
  /** Limit for the pages that only restore points need. */
  readonly bytesMax: number
  /** Called with the oldest points if they exceed that limit. The newest point always stays. */
  onDropped(points: readonly Point[]): void
}

/** Growing list of numbers outside the JavaScript heap, with 0 for missing ones. */
class Numbers {
  #values = new Uint32Array(16)

  at(index: number): number {
    return this.#values[index] ?? 0
  }

  set(index: number, value: number): void {
    const former = this.#values
    if (index >= former.length) {
      this.#values = new Uint32Array(2 * index)
      this.#values.set(former)
    }
    this.#values[index] = value
  }
}

const forever = 2 ** 32 - 1

/**
 * Yields the records of a snapshot: in their order, those that are current now or were current at a restore point.
 * Points thus share all unchanged pages.
 */
export async function* compacted(view: LogView, retention: Retention): AsyncGenerator<PageRecord[]> {
  const { points, neededUntil } = await findNeeded(view, retention.droppedUpTo)
  let bytes = points.reduce((sum, { bytes }) => sum + bytes, 0)
  let droppedCount = 0
  while (bytes > retention.bytesMax && droppedCount < points.length - 1)
    bytes -= points[droppedCount++]!.bytes
  if (droppedCount > 0) retention.onDropped(points.slice(0, droppedCount).map(({ point }) => point))
  yield [{ kind: 'dropped', upTo: points[droppedCount - 1]?.point.serial ?? retention.droppedUpTo }]
  let place = 0
  for await (const records of view.all()) yield records.filter(() => neededUntil.at(++place) > droppedCount)
}

/** `neededUntil` has the last point that needs each record. Both records and points count from 1. */
async function findNeeded(view: LogView, droppedUpTo: number) {
  const points: { readonly point: Point; readonly place: number; bytes: number }[] = []
  const neededUntil = new Numbers()
  const lastPoints = new Map<string, number>()
  const latest = new Map<string, Numbers>()
  let place = 0
  for await (const records of view.all())
    for (const record of records) {
      place++
      if (record.kind === 'point' && record.point.serial > droppedUpTo) {
        lastPoints.set(record.point.database, points.push({ point: record.point, place, bytes: 0 }))
        neededUntil.set(place, points.length)
      }
      if (record.kind !== 'page' && record.kind !== 'head') continue
      const places = latest.getOrInsertComputed(record.database, () => new Numbers())
      const [slot, isDeletion] =
        record.kind === 'page' ? [record.number, !record.bytes] : [0, record.head.version === 0]
      const replaced = places.at(slot)
      const lastPoint = lastPoints.get(record.database) ?? 0
      const isKept = replaced > 0 && replaced < (points[lastPoint - 1]?.place ?? 0)
      if (isKept && neededUntil.at(replaced) === forever) points[lastPoint - 1]!.bytes += pageBytes
      neededUntil.set(replaced, isKept ? Math.min(lastPoint, neededUntil.at(replaced)) : 0)
      // A deletion matters only while an earlier point keeps what it deletes.
      neededUntil.set(place, isDeletion ? lastPoint : forever)
      places.set(slot, place)
    }
  return { points, neededUntil }
}

/** Yields the pages of a restore point that have changed since. Fault input/invalid. */
export async function* pagesAt(view: LogView, { database, serial }: Point): AsyncGenerator<PageRecord[]> {
  const atPoint = new Numbers()
  const wanted = new Numbers()
  let place = 0
  let lastWanted = 0
  let isPassed = false
  for await (const records of view.all())
    for (const record of records) {
      place++
      if (record.kind === 'point' && record.point.serial === serial) isPassed = true
      if (record.kind !== 'page' || record.database !== database) continue
      if (isPassed) {
        wanted.set(record.number, atPoint.at(record.number))
        lastWanted = Math.max(lastWanted, atPoint.at(record.number))
      } else atPoint.set(record.number, record.bytes ? place : 0)
    }
  if (!isPassed) throw new Fault('input/invalid', 'the restore point has just expired')
  place = 0
  for await (const records of view.all()) {
    yield records.filter(record => ++place === (record.kind === 'page' ? wanted.at(record.number) : 0))
    if (place >= lastWanted) return
  }
}
