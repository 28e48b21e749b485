// The jumps of the system clock, and the measure of age for everything that is deleted by age (decision 0111).
//
// A machine cannot tell a wrong clock from a correction, a suspension or a month without power. So each jump leaves two
// candidates for the present date, the old setting and the new one, and callers act on what is true for all candidates.

import * as v from 'valibot'
import type { Infer } from './schema.ts'

const jump = v.object({
  /** Running time at the jump. */
  at: v.number(),
  /** Positive if the clock went ahead. */
  byMs: v.number(),
  /** Whether the date advanced while the process was stopped, which is normal. */
  isDowntime: v.boolean(),
  /** The part of `byMs` that no jump in the other direction has cancelled. */
  openMs: v.number(),
  /** The date after a large jump ahead or a long downtime, until another machine confirms it. */
  skippedTo: v.optional(v.number()),
})

export const savedClockHistory = v.object({
  version: v.literal(1),
  date: v.number(),
  runningMs: v.number(),
  jumps: v.array(jump),
})

type Jump = Infer<typeof jump>
export type SavedClockHistory = Infer<typeof savedClockHistory>

/** The candidates for the present date. */
export interface DateRange {
  readonly earliest: number
  readonly latest: number
}

export interface SkippedDates {
  readonly from: number
  readonly to: number
}

/** Moves an expiry that the clock has jumped over, so that the same time is left as before the jump. */
export function postponed(expiresAt: number, skipped: readonly SkippedDates[]): number {
  return skipped.reduce((at, { from, to }) => (at > from && at <= to ? at + to - from : at), expiresAt)
}

const hourMs = 3_600_000
const dayMs = 24 * hourMs
const jumpMsMin = 30_000
/** Time services make smaller steps after a boot or the migration of a virtual machine. */
const largeMsMin = 600_000
/** How long signatures also cover the date from before a jump. */
const signingDoubtMs = 30 * dayMs
/** Hardly any server is suspended for this long. */
const implausibleMs = 90 * dayMs
/** A correction during a restart differs from the error by the downtime. */
const correctionSlack = 0.1
const jumpsMax = 1000

export class ClockHistory {
  readonly #steadyNow: () => number
  readonly #systemNow: () => number
  /** Oldest first. */
  #jumps: Jump[] = []
  #count = 0
  #runningMs = 0
  #steady: number
  #date: number

  constructor(steadyNow: () => number, systemNow: () => number) {
    this.#steadyNow = steadyNow
    this.#systemNow = systemNow
    this.#steady = steadyNow()
    this.#date = systemNow()
  }

  /** Continues the history of an earlier run. */
  restore({ date, runningMs, jumps }: SavedClockHistory): void {
    this.#read()
    this.#runningMs = runningMs
    this.#jumps = [...jumps]
    this.#add(this.#date - date, this.#date > date)
  }

  saved(): SavedClockHistory {
    this.#read()
    return { version: 1, date: this.#date, runningMs: this.#runningMs, jumps: [...this.#jumps] }
  }

  /** Returns a number that grows with each jump. */
  jumpCount(): number {
    this.#read()
    return this.#count
  }

  /** Returns the size of a large jump of the last hour that has not been corrected, or 0. */
  recentJumpMs(): number {
    const isOpen = ({ byMs, openMs, isDowntime }: Jump): boolean =>
      !isDowntime && openMs === byMs && Math.abs(byMs) >= largeMsMin
    return this.#within(hourMs).findLast(isOpen)?.byMs ?? 0
  }

  /** Returns the present date by every setting that the clock has had in the last `ms` of running time. */
  dates(ms: number): DateRange {
    return this.#rangeOf(this.#within(ms), 'byMs')
  }

  /** Whether something with the date `at` is certain to be `ageMs` old. Jumps and downtime add no age. */
  hasAge(at: number, ageMs: number): boolean {
    return at + ageMs <= this.dates(ageMs).earliest
  }

  /** Returns the dates that a log keeps. A jump or downtime counts after a day, because logs have personal data. */
  keptInLog(retentionMs: number): DateRange {
    const { earliest, latest } = this.dates(Math.min(retentionMs, dayMs))
    return { earliest: earliest - retentionMs, latest: latest + hourMs }
  }

  /** Returns the date up to which expired values are swept. A jump or downtime counts after a day. */
  sweepDate(): number {
    return this.dates(dayMs).earliest
  }

  /** Returns the dates that doubtful jumps of the last day have skipped, oldest first. */
  skipped(): SkippedDates[] {
    return this.#within(dayMs).flatMap(one => (one.isDowntime || one.openMs === 0 ? [] : this.#gapOf(one)))
  }

  /** Works like `skipped`, but includes long downtime, and what is left of a jump after a rough correction. */
  gaps(): SkippedDates[] {
    return this.#within(dayMs).flatMap(one => this.#gapOf(one))
  }

  /** Whether this clock may confirm the jump of another. A long downtime can hide the same jump. */
  isSteady(): boolean {
    return this.gaps().length === 0
  }

  /** A step back shortens a gap to the dates that have passed only if the rest of the jump was right. */
  #gapOf(jump: Jump): SkippedDates[] {
    if (jump.skippedTo === undefined) return []
    let { skippedTo: to, byMs: gapMs } = jump
    let aheadMs = 0
    for (const { at, byMs } of this.#jumps.slice(this.#jumps.lastIndexOf(jump))) {
      aheadMs += byMs
      if (aheadMs < largeMsMin) return []
      gapMs = Math.min(gapMs, aheadMs)
      to = Math.min(to, jump.skippedTo - jump.byMs + aheadMs + Math.round(at - jump.at))
    }
    return [{ from: to - gapMs, to }]
  }

  /** Call it when a clock that has skipped nothing shows the same date: the skipped time has really passed. */
  confirm(): void {
    this.#read()
    this.#jumps = this.#jumps.map(({ skippedTo: _, ...rest }) => rest)
  }

  /**
   * Returns the dates at which a new signature must be valid. A corrected error no longer counts. A signature can be
   * replayed until its end, so one that `isRenewable` at any time covers an implausible jump only after an hour.
   */
  signingDates(isRenewable = false): DateRange {
    const { earliest, latest } = this.#rangeOf(this.#within(signingDoubtMs), 'openMs')
    const jumpMs = isRenewable && latest - earliest > implausibleMs ? this.recentJumpMs() : 0
    const isHeld = jumpMs > implausibleMs && latest - this.#date < dayMs
    return { earliest, latest: isHeld ? latest - jumpMs : latest }
  }

  #within(ms: number): Jump[] {
    this.#read()
    return this.#jumps.slice(this.#jumps.findLastIndex(({ at }) => at <= this.#runningMs - ms) + 1)
  }

  #rangeOf(jumps: readonly Jump[], size: 'byMs' | 'openMs'): DateRange {
    let date = this.#date
    const dates = [date, ...jumps.toReversed().map(one => (date -= one[size]))]
    return { earliest: Math.min(...dates), latest: Math.max(...dates) }
  }

  #read(): void {
    const steady = this.#steadyNow()
    const expected = this.#date + (steady - this.#steady)
    this.#runningMs += steady - this.#steady
    this.#steady = steady
    this.#date = this.#systemNow()
    this.#add(Math.round(this.#date - expected), false)
  }

  #add(byMs: number, isDowntime: boolean): void {
    if (Math.abs(byMs) <= jumpMsMin) return
    const at = this.#runningMs
    const corrected = this.#jumps.findLast(
      one => one.at > at - signingDoubtMs && Math.abs(one.openMs + byMs) < correctionSlack * Math.abs(byMs),
    )
    const earlier = this.#jumps.map(one => (one === corrected ? { ...one, openMs: 0 } : one))
    const openMs = byMs + (corrected?.openMs ?? 0)
    const skip = byMs >= largeMsMin && !corrected && { skippedTo: this.#date }
    this.#jumps = [...earlier, { at, byMs, isDowntime, openMs, ...skip }].slice(-jumpsMax)
    this.#count++
  }
}
