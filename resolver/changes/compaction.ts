// Lets a log forget the names that keys have removed. docs/design/dns.md#compaction has the reasons.
//
// A key's changes form one series for each place where they are made. Only that place knows all of them, so only it
// ends them: one change states again what the oldest ones still contribute, and a later one declares them ended.
// The owner compacts a log with a complete change, which states the whole zone.

import type { Work } from '../../base/work-in-steps.ts'
import { type Change, type ChangeBody, seriesOf, type Write } from './change.ts'
import { viaClient } from './change-key.ts'
import type { ChangeLog } from './change-log.ts'
import { bytesOfSet } from './log-state.ts'
import { concurrentOf, type LoggedWrite, stampsOf } from './merge-writes.ts'
import { setKey } from './record-sets.ts'
import { changeBytesMax } from './signed-change.ts'

export interface CompactionTerms {
  /** Size limit of a log on an edge. */
  readonly bytesMax: number
  /** Whether all edges are reachable. */
  readonly isInStep: boolean
}

/** Shares of a log that keys may fill, so that they can always compact it, and the owner can always revoke one. */
export const keyShares = { change: 0.75, compaction: 0.875 }

/** Obsolete bytes at which a log is compacted, while all edges are reachable and otherwise. */
const wasteBytes = { inStep: 64 * 1024, apart: 3 * 1024 * 1024 }
const partBytes = 128 * 1024
/** A revocation must have time to list a restatement, before the originals end. */
const rest = { changes: 100, ms: 60_000 }
/** Thresholds above which the owner's next change is complete. */
const longLog = { changes: 300, bytes: changeBytesMax }
/** A client downloads the log to compact it, so it waits until its key's older changes take this share. */
const downloadShare = 1 / 16

export function isLogLong({ changes, bytes }: ChangeLog): boolean {
  return changes.length > longLog.changes || bytes > longLog.bytes
}

/** Whether the zone fits into a complete change, after `writes`. */
export function isZoneSmall(log: ChangeLog, writes: readonly Write[] = []): boolean {
  let bytes = log.zoneBytes
  for (const { name, type, after } of writes)
    bytes +=
      bytesOfSet({ name, type, entries: after }) -
      bytesOfSet({ name, type, entries: log.entriesOf(name, type) })
  return bytes < changeBytesMax / 4
}

/** Tells a client with an excerpt whether its next change has to compact the log, at once or if all edges answer. */
export function* compactionForClient(
  log: ChangeLog,
  by: string,
  bytesMax: number,
  date: number,
): Work<'due' | 'due in step' | undefined> {
  if (by === 'owner') return isLogLong(log) && isZoneSmall(log) ? 'due in step' : undefined
  const progress = yield* survey(log, seriesOf({ by, via: viaClient }))
  const isDue = (isInStep: boolean): boolean =>
    dueStep(log, progress, { bytesMax, isInStep }, date, downloadShare * log.bytes) !== undefined
  if (isDue(false)) return 'due'
  return isDue(true) ? 'due in step' : undefined
}

/** Returns the content of the change with which a series compacts the log, or undefined if none is due. */
export function* compactionOf(
  log: ChangeLog,
  series: string,
  terms: CompactionTerms,
  date: number,
): Work<Pick<ChangeBody, 'writes' | 'compaction'> | undefined> {
  const progress = yield* survey(log, series)
  const { own, restated } = progress
  const step = dueStep(log, progress, terms, date)
  if (step === undefined) return undefined
  if (step === 'end') return { writes: [], compaction: { restated, ended: restated } }
  const { writes, next } = yield* restatements(log, own, Math.min(partBytes, terms.bytesMax / 32))
  return { writes, compaction: { restated: Math.max(restated, next), ended: restated } }
}

function dueStep(
  log: ChangeLog,
  { last, restated, ended, bytes }: Progress,
  { bytesMax, isInStep }: CompactionTerms,
  date: number,
  wasteBytesMin = 0,
): 'restate' | 'end' | undefined {
  const roomBytes = Math.max(0, keyShares.change * bytesMax - log.bytes)
  // The share of the restatements keeps their cost in proportion to the changes.
  const limitOf = (usual: number): number =>
    Math.min(Math.max(usual, wasteBytesMin, bytes.restatements / 4), roomBytes / 2)
  const limit = limitOf(wasteBytes.apart)
  const isToRestate = bytes.fresh > (isInStep ? limitOf(wasteBytes.inStep) : limit)
  const isToEnd = restated > ended && (isInStep || bytes.unended > limit)
  const isRested =
    last === undefined || (log.count - last.sequence >= rest.changes && Math.abs(date - last.at) >= rest.ms)
  if (!(isToRestate || isToEnd) || (!isRested && bytes.unended <= 2 * limit)) return undefined
  return isToRestate ? 'restate' : 'end'
}

/** How far the compaction of a series has come. */
interface Progress {
  readonly last: Change | undefined
  readonly restated: number
  readonly ended: number
  /** The changes of the series that are not restated yet. */
  readonly own: readonly Change[]
  /** The bytes that depend on its compaction. */
  readonly bytes: { readonly fresh: number; readonly unended: number; readonly restatements: number }
}

function* survey(log: ChangeLog, series: string): Work<Progress> {
  const last = log.lastCompactionOf(series)
  const { restated = 0, ended = 0 } = last?.compaction ?? {}
  const own: Change[] = []
  const bytes = { fresh: 0, unended: 0, restatements: 0 }
  for (const [i, change] of log.changes.entries()) {
    if (change.sequence >= log.historyFrom) break
    if (i % 64 === 0) yield
    const isOwn = seriesOf(change) === series
    const { length } = change.signed.body
    if (isOwn && change.sequence >= restated) own.push(change)
    if (isOwn && change.sequence >= restated && change.compaction) bytes.restatements += length
    else {
      const held = isOwn ? { sequence: change.sequence, bytes: length } : removalsOf(change).get(series)
      if (held !== undefined && held.sequence >= restated) bytes.fresh += held.bytes
      if (held !== undefined && held.sequence >= ended) bytes.unended += held.bytes
    }
  }
  return { last, restated, ended, own, bytes }
}

const removals = new WeakMap<Change, Map<string, { sequence: number; bytes: number }>>()

/** For each other series, returns the share of a change that must stay until that series has ended a sequence. */
function removalsOf(change: Change): ReadonlyMap<string, { sequence: number; bytes: number }> {
  let found = removals.get(change)
  if (found !== undefined) return found
  removals.set(change, (found = new Map()))
  const writeBytes = change.signed.body.length / change.writes.length
  for (const { after, over = [] } of change.writes) {
    for (const [series, own] of after.length === 0 ? over : []) {
      const { sequence, bytes } = found.get(series) ?? { sequence: 0, bytes: 0 }
      found.set(series, { sequence: Math.max(sequence, own), bytes: bytes + writeBytes })
    }
  }
  return found
}

/** The changes before the sequence `next` contribute nothing beside `writes`. */
function* restatements(log: ChangeLog, own: readonly Change[], bytesMax: number) {
  const writes = new Map<string, Write>()
  let bytes = 0
  for (const change of own) {
    for (const write of change.writes) {
      yield
      const key = setKey(write)
      const again = writes.has(key) ? undefined : restatementOf(log, { change, write })
      if (again === undefined) continue
      if (bytes >= bytesMax) return { writes: [...writes.values()], next: change.sequence }
      bytes += JSON.stringify(again).length
      writes.set(key, again)
    }
  }
  return { writes: [...writes.values()], next: log.historyFrom }
}

/** Returns undefined if the set stays the same without this write and the earlier ones of its series. */
function restatementOf(log: ChangeLog, { change, write }: LoggedWrite): Write | undefined {
  const series = seriesOf(change)
  const set = log.loggedSet(write)
  if (set === undefined) return undefined
  const isRestatement = (one: LoggedWrite): boolean =>
    one.change.compaction !== undefined && seriesOf(one.change) === series
  const newest = set.writes.at(-1)!
  const concurrent = concurrentOf(set.writes).filter(one => !(isRestatement(one) && isRestatement(newest)))
  if (![newest, ...concurrent].some(one => one.write === write)) return undefined
  const over = log.overOf(write, series)
  if (set.entries.length === 0 && over.length === 0 && concurrent.length === 0) return undefined
  // The stamps of restatements would make a set larger with each of them.
  const seen = isRestatement(newest) && concurrent.length === 0 ? newest.write.seen : stampsOf(set)
  return { name: set.name, type: set.type, after: set.entries, seen, ...(over.length > 0 && { over }) }
}
