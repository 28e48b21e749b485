// Hands over records that belong to other partitions and then drops them.
//
// After a split half of the records belong to the other side; after a restart or a move perhaps all. Batches go
// to a reference of the level at which key and path differ. A receiver that is not responsible either is closer
// and passes them on. A record is dropped only after its current version was acknowledged. Each pass starts at
// the first record and skips acknowledged ones, so records that arrive in between are included.

import { integerBelow, type Random, sample } from '../../../base/random.ts'
import type { PeerId } from '../../peer-id.ts'
import type { SignedRecord } from '../../records/record.ts'
import { gridKeyOf } from '../key.ts'
import { boundAfter, commonBits, covers, type Path, sibling } from '../path.ts'
import { nearest } from '../routing-table.ts'
import type { Partition, Reference } from '../view.ts'
import { batchMax, batchOf, type Cursor, versionIdOf } from './structure-wire.ts'

type Page = { readonly records: readonly SignedRecord[]; readonly next: Cursor; readonly isLast: boolean }

/**
 * A page of records under `path` in the order of grid keys, starting `skip` records after the first one at
 * `from`.
 */
export function pageOf(partition: Partition, path: Path, { from, skip }: Cursor, now: number): Page {
  const start = from < path ? path : from
  const found = partition.range(start, boundAfter(path), skip + batchMax + 1, now).slice(skip)
  const records = batchOf(found.slice(0, batchMax))
  const last = records.at(-1)
  if (last === undefined) return { records, next: { from: start, skip }, isLast: true }
  const lastKey = gridKeyOf(last.key)
  const before = records.findLastIndex(({ key }) => gridKeyOf(key) !== lastKey)
  const ofLast = records.length - 1 - before
  const next = { from: lastKey, skip: (lastKey === start ? skip : 0) + ofLast }
  return { records, next, isLast: records.length === found.length }
}

export type Batch = {
  readonly to: PeerId
  readonly call: number
  readonly records: readonly SignedRecord[]
}

/**
 * Stores the records for which a peer at `path` is responsible, or to which it is closer than the sender; those
 * are passed on later. Returns the ids of the stored records.
 */
export function keepNearer(
  partition: Partition,
  path: Path,
  { self, records }: { readonly self: Reference; readonly records: readonly SignedRecord[] },
  now: number,
): string[] {
  const kept = records.filter(record => {
    const key = gridKeyOf(record.key)
    const isNearer = covers(path, key) || commonBits(path, key) > commonBits(self.path, key)
    return isNearer && partition.put(record, now) !== 'refused'
  })
  return kept.map(versionIdOf)
}

export class RecordHandoff {
  readonly #partition: Partition
  readonly #accepted = new Set<string>()
  #sent: { call: number; to: PeerId; endsAt: number } | undefined

  constructor(partition: Partition) {
    this.#partition = partition
  }

  /** When the last receiver times out. */
  get endsAt(): number {
    return this.#sent?.endsAt ?? Number.POSITIVE_INFINITY
  }

  hasForeignRecords(path: Path): boolean {
    return path !== '' && this.#partition.count('') > this.#partition.count(path)
  }

  /** Returns the next batch, or undefined if nothing can be handed over. */
  next(
    path: Path,
    references: (level: number) => readonly Reference[],
    { random, timeoutMs }: { random: Random; timeoutMs: number },
    now: number,
  ): Batch | undefined {
    let isComplete = true
    for (let level = 1; level <= path.length; level++) {
      const records = this.#firstPending(sibling(path, level), now)
      if (records.length === 0) continue
      isComplete = false
      const key = gridKeyOf(records[0]!.key)
      const near = nearest(references(level), key, 0)
      const to = sample(random, near, 1)[0]?.peer
      if (to === undefined) continue
      const call = integerBelow(random, 2 ** 32)
      this.#sent = { call, to, endsAt: now + timeoutMs }
      return { to, call, records }
    }
    if (isComplete) {
      this.#partition.keepOnly(path)
      this.#accepted.clear()
    }
    return undefined
  }

  /** Returns false if the acknowledgement does not match. */
  acknowledged(call: number, from: PeerId, versionIds: readonly string[]): boolean {
    if (this.#sent?.call !== call || this.#sent.to !== from) return false
    this.#sent = undefined
    for (const name of versionIds) this.#accepted.add(name)
    return true
  }

  /** Returns the receiver if it did not answer in time. */
  silent(now: number): PeerId | undefined {
    if (this.endsAt > now) return undefined
    const { to } = this.#sent!
    this.#sent = undefined
    return to
  }

  get isWaiting(): boolean {
    return this.#sent !== undefined
  }

  #firstPending(home: Path, now: number): readonly SignedRecord[] {
    if (this.#partition.count(home) === 0) return []
    let cursor: Cursor = { from: home, skip: 0 }
    for (;;) {
      const page = pageOf(this.#partition, home, cursor, now)
      const pending = page.records.filter(record => !this.#accepted.has(versionIdOf(record)))
      if (pending.length > 0 || page.isLast) return pending
      cursor = page.next
    }
  }
}
