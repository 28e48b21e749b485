// The value of a record set follows from its writes.
//
// A set has the value of its newest write. Writes that this one had not seen were concurrent, and their differences are
// applied on top.

import { type Change, seenMax, stampOf, type Write } from './change.ts'
import { entriesBeyond, type RecordSet, withDifference } from './record-sets.ts'

export interface LoggedWrite {
  readonly change: Change
  readonly write: Write
}

/** A set whose records were all removed stays, without entries. */
export interface LoggedSet extends RecordSet {
  /** Oldest first; never empty. */
  readonly writes: readonly LoggedWrite[]
}

const sequenceOf = (stamp: string): number => Number.parseInt(stamp, 10)

/** A full list of stamps stands for all earlier writes too. */
export function hasSeen({ seen }: Write, stamp: string): boolean {
  return seen.includes(stamp) || (seen.length === seenMax && sequenceOf(stamp) <= sequenceOf(seen[0]!))
}

export function latestStamps(stamps: readonly string[]): string[] {
  return [...new Set(stamps)]
    .sort((a, b) => sequenceOf(a) - sequenceOf(b) || (a < b ? -1 : 1))
    .slice(-seenMax)
}

/** Returns the stamps that the next write to the set lists as seen. */
export function stampsOf({ writes }: LoggedSet): string[] {
  return latestStamps([...writes.at(-1)!.write.seen, ...writes.map(({ change }) => stampOf(change))])
}

export function concurrentOf(writes: readonly LoggedWrite[]): LoggedWrite[] {
  const newest = writes.at(-1)!.write
  return writes.slice(0, -1).filter(({ change }) => !hasSeen(newest, stampOf(change)))
}

/** Most sets were written once. In this form, one takes a third of the memory. */
class WrittenOnce implements LoggedSet {
  readonly name: string
  readonly type: string
  readonly entries: RecordSet['entries']
  readonly change: Change
  readonly write: Write

  constructor({ change, write }: LoggedWrite) {
    this.name = write.name
    this.type = write.type
    this.entries = write.after
    this.change = change
    this.write = write
  }

  get writes(): LoggedWrite[] {
    return [{ change: this.change, write: this.write }]
  }
}

export function mergeWrites(writes: readonly LoggedWrite[]): LoggedSet {
  if (writes.length === 1) return new WrittenOnce(writes[0]!)
  const newest = writes.at(-1)!.write
  let entries = newest.after
  for (const { change, write } of concurrentOf(writes)) {
    const { after, before = after, isWhole } = write
    if (write.before !== undefined) entries = isWhole ? after : withDifference(entries, { before, after })
    else if (change.compaction !== undefined) entries = withRestatement(entries, write, newest)
  }
  return { name: newest.name, type: newest.type, entries, writes }
}

/** A restatement stands for the writes that it has seen. They may have ended, so their differences are unknown. */
function withRestatement(
  entries: RecordSet['entries'],
  restated: Write,
  newest: Write,
): RecordSet['entries'] {
  const knows = (write: Write, { seen }: Write): boolean => seen.every(stamp => hasSeen(write, stamp))
  if (knows(newest, restated)) return entries
  const { after, before = after } = newest
  if (newest.before === undefined && knows(restated, newest))
    return withDifference(entries, { before, after: restated.after })
  return withDifference(entries, { before: [], after: entriesBeyond(restated.after, before) })
}

/** Returns the writes that a later merge may have to apply. The result is the same without any of the others. */
export function neededWrites({ writes }: LoggedSet): LoggedWrite[] {
  const since = Math.max(
    writes.length - seenMax,
    writes.findLastIndex(({ write }) => write.isWhole),
    0,
  )
  return [...concurrentOf(writes), ...writes.slice(since)]
}
