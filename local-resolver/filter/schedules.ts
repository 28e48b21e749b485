// When weekly schedules run. They follow the wall clock of a time zone, also across daylight saving time.

import { Fault } from '../../base/fault.ts'
import { dayMs } from '../../base/time-units.ts'
import { type Schedule, weekdays } from '../api/settings.ts'

type Times = Pick<Schedule, 'days' | 'from' | 'to'>

export interface ScheduleState {
  readonly isRunning: boolean
  /** When the schedule next begins or ends; undefined if it always runs. */
  readonly changesAt: number | undefined
}

/** Offsets of a time zone from UTC, from `now` until `daysAhead` later. */
export interface LocalTime {
  readonly now: number
  readonly offsetMs: number
  /** When `laterOffsetMs` begins to apply. */
  readonly shiftAt: number
  readonly laterOffsetMs: number
}

const minuteMs = 60_000
const weekMs = 7 * dayMs
/** Two weeks, because the hour that daylight saving time skips may contain a whole run. */
const daysAhead = 15
/** 1 January 1970 was a Thursday. */
const firstMondayAt = 4 * dayMs

const remainder = (value: number, divisor: number): number => ((value % divisor) + divisor) % divisor

export class TimeZone {
  readonly name: string
  readonly #format: Intl.DateTimeFormat

  /** An empty name stands for the zone of the machine. Throws Fault `config/invalid`. */
  constructor(name: string) {
    try {
      this.#format = new Intl.DateTimeFormat('en', {
        timeZone: name || undefined,
        timeZoneName: 'longOffset',
      })
    } catch (cause) {
      const hint = 'Write a name such as Europe/Berlin or America/New_York.'
      throw new Fault('config/invalid', `timeZone: "${name.slice(0, 60)}" is not a time zone`, {
        hint,
        cause,
      })
    }
    this.name = name || (this.#format.resolvedOptions().timeZone ?? 'UTC')
  }

  localTime(now: number): LocalTime {
    let before = Math.floor(now / minuteMs)
    let after = Math.floor((now + daysAhead * dayMs) / minuteMs)
    const offsetMs = this.#offsetMs(now)
    const laterOffsetMs = this.#offsetMs(after * minuteMs)
    while (offsetMs !== laterOffsetMs && after - before > 1) {
      const middle = Math.floor((before + after) / 2)
      if (this.#offsetMs(middle * minuteMs) === offsetMs) before = middle
      else after = middle
    }
    return { now, offsetMs, shiftAt: after * minuteMs, laterOffsetMs }
  }

  #offsetMs(at: number): number {
    const [, sign, time = '0:00'] = /GMT([+-])(\d+:\d+)/.exec(this.#format.format(at)) ?? []
    return sign === '-' ? -timeOfDayMs(time) : timeOfDayMs(time)
  }
}

function timeOfDayMs(text: string): number {
  const [hours, minutes] = text.split(':').map(Number)
  return (60 * hours! + minutes!) * minuteMs
}

export function scheduleState({ days, from, to }: Times, time: LocalTime): ScheduleState {
  const { now, offsetMs, shiftAt, laterOffsetMs } = time
  const [fromMs, toMs] = [timeOfDayMs(from), timeOfDayMs(to)]
  const lengthMs = remainder(toMs - fromMs, dayMs) || dayMs
  const starts = days.map(day => firstMondayAt + weekdays.indexOf(day) * dayMs + fromMs)
  const runsAt = (at: number): boolean => {
    const wallClock = at + (at < shiftAt ? offsetMs : laterOffsetMs)
    return starts.some(start => remainder(wallClock - start, weekMs) < lengthMs)
  }
  const candidates = [shiftAt]
  for (const offset of new Set([offsetMs, laterOffsetMs])) {
    const midnight = now - remainder(now + offset, dayMs)
    for (let day = 0; day < daysAhead; day++)
      candidates.push(midnight + day * dayMs + fromMs, midnight + day * dayMs + toMs)
  }
  const isRunning = runsAt(now)
  const changesAt = candidates.sort((a, b) => a - b).find(at => at > now && runsAt(at) !== isRunning)
  return { isRunning, changesAt }
}
