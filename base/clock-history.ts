// Notices when the system clock jumps, and counts ages in running time, so that a wrong clock makes nothing old
// (docs/design/operation.md).

import * as v from 'valibot'
import type { Infer } from './schema.ts'
import { dayMs } from './time-units.ts'

const jump = v.object({
  /** Running time at the jump. */
  at: v.number(),
  /** Positive if the clock went ahead. */
  byMs: v.number(),
  /** Whether the date advanced while the process was stopped, which is normal. */
  isDowntime: v.boolean(),
})

export const savedClockHistory = v.object({
  version: v.literal(1),
  date: v.number(),
  runningMs: v.number(),
  jumps: v.array(jump),
})

type Jump = Infer<typeof jump>
export type SavedClockHistory = Infer<typeof savedClockHistory>

export interface DateRange {
  readonly earliest: number
  readonly latest: number
}

const hourMs = 3_600_000
const jumpMsMin = 30_000
/** Time services make smaller steps after a boot or the migration of a virtual machine. */
const largeMsMin = 600_000
const jumpsMax = 1000

const isLarge = ({ byMs, isDowntime }: Jump): boolean => !isDowntime && Math.abs(byMs) >= largeMsMin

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

  /** Returns the system time. */
  date(): number {
    this.#read()
    return this.#date
  }

  /** Returns a number that grows with each jump. */
  jumpCount(): number {
    this.#read()
    return this.#count
  }

  /** Returns the size of the last large jump, or 0 after an hour. */
  recentJumpMs(): number {
    return this.#within(hourMs).findLast(isLarge)?.byMs ?? 0
  }

  /** Returns the date, but ignores a large forward jump of the clock until it has lasted an hour. */
  settledDate(): number {
    let date = this.date()
    let endedAt = this.#runningMs
    let latest = -Infinity
    // The clock may have been corrected during long downtime, so earlier settings are unknown.
    const begin = this.#jumps.findLastIndex(({ byMs, isDowntime }) => isDowntime && byMs >= largeMsMin)
    for (const { at, byMs } of this.#jumps
      .slice(begin + 1)
      .filter(isLarge)
      .reverse()) {
      if (endedAt - at >= hourMs) latest = Math.max(latest, date)
      date -= byMs
      endedAt = at
    }
    return Math.min(this.#date, Math.max(latest, date))
  }

  /** Whether there was a jump or downtime in the last `ms` of running time. */
  hasJumped(ms: number): boolean {
    return this.#within(ms).length > 0
  }

  /** Whether jumps and downtime have put the date far ahead in the last day of running time. */
  hasSkippedTime(): boolean {
    return this.#skippedMs(dayMs) >= largeMsMin
  }

  /** Returns the date without what jumps and downtime have added to it in the last `ageMs` of running time. */
  dateForAge(ageMs: number): number {
    return this.date() - this.#skippedMs(ageMs)
  }

  /** Whether something with the date `at` is `ageMs` old in running time. */
  hasAge(at: number, ageMs: number): boolean {
    return at + ageMs <= this.dateForAge(ageMs)
  }

  /** Returns the dates that a log keeps. A jump or downtime counts after a day, because logs have personal data. */
  keptInLog(retentionMs: number): DateRange {
    const waitMs = Math.min(retentionMs, dayMs)
    // After a jump back, the newest lines seem to be from the future.
    const backMs = this.#within(waitMs).reduce((sum, { byMs }) => sum + Math.max(0, -byMs), 0)
    return { earliest: this.dateForAge(waitMs) - retentionMs, latest: this.date() + backMs + hourMs }
  }

  /** The sum stays above zero, because a jump back must not make anything older. */
  #skippedMs(ms: number): number {
    return this.#within(ms).reduce((sum, { byMs }) => Math.max(0, sum + byMs), 0)
  }

  #within(ms: number): Jump[] {
    this.#read()
    return this.#jumps.slice(this.#jumps.findLastIndex(({ at }) => at <= this.#runningMs - ms) + 1)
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
    this.#jumps = [...this.#jumps, { at: this.#runningMs, byMs, isDowntime }].slice(-jumpsMax)
    this.#count++
  }
}
