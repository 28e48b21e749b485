// Converts the blocked services of AdGuard Home. Its schedule names the times at which blocking pauses, and ours name
// the times at which it applies.

import { isObject } from '../../base/is-object.ts'
import { entriesMax, weekdays } from '../api/settings.ts'
import type { Conversion, ImportedSettings } from './conversion.ts'
import type { Section } from './section.ts'

export type Services = Partial<Pick<ImportedSettings, 'blockServices' | 'schedules'>>

const dayMinutes = 24 * 60
const unitHours: Readonly<Record<string, number>> = { d: 24, h: 1, m: 1 / 60, s: 1 / 3600 }

/** Reads a duration of Go, such as `1h30m`. */
export function hoursIn(text: string): number | undefined {
  if (!/^(0|(\d+(\.\d+)?[dhms])+)$/.test(text)) return undefined
  const parts = [...text.matchAll(/([\d.]+)([dhms])/g)]
  return parts.reduce((hours, [, count, unit]) => hours + Number(count) * unitHours[unit!]!, 0)
}

export function readServices(owner: Section, conversion: Conversion): Services {
  const key = 'blocked_services'
  if (!isObject(owner.value(key))) return { blockServices: idsIn(owner, key) }
  const section = owner.section(key)
  const blockServices = idsIn(section, 'ids')
  if (blockServices.length === 0) {
    section.ignore('schedule')
    return {}
  }
  const schedule = section.section('schedule')
  const pauses = weekdays.map(day => pauseOf(schedule, day))
  schedule.ignore('time_zone')
  if (pauses.every(pause => pause === undefined)) return { blockServices }
  setTimeZone(schedule, conversion)
  const times = weekdays.flatMap((day, i) => {
    const [start, end] = pauses[i] ?? [dayMinutes, dayMinutes]
    const before = start > 0 ? [{ day, from: timeText(0), to: timeText(start) }] : []
    return end < dayMinutes ? [...before, { day, from: timeText(end), to: timeText(dayMinutes) }] : before
  })
  const alike = [...Map.groupBy(times, ({ from, to }) => from + to).values()]
  return {
    schedules: alike.map(all => {
      const { from, to } = all[0]!
      return { days: all.map(({ day }) => day), from, to, blockServices }
    }),
  }
}

function idsIn(section: Section, key: string): string[] {
  const ids = [...new Set(section.texts(key))]
  const valid = ids.filter(id => /^[\w.-]{1,100}$/.test(id)).slice(0, entriesMax.services)
  if (valid.length < ids.length) section.unreadable(key)
  return valid
}

/** Returns the minutes of the day at which the pause starts and ends. */
function pauseOf(schedule: Section, day: string): readonly [number, number] | undefined {
  const range = schedule.section(day)
  const minutesOf = (key: string): number => Math.round(60 * (hoursIn(range.text(key) || '0') ?? Number.NaN))
  const [start, end] = [minutesOf('start'), minutesOf('end')]
  if (start < end && end <= dayMinutes) return [start, end]
  if (start !== 0 || end !== 0) schedule.unreadable(day)
  return undefined
}

function timeText(minutes: number): string {
  return [Math.floor(minutes / 60), minutes % 60].map(part => String(part).padStart(2, '0')).join(':')
}

function setTimeZone(schedule: Section, conversion: Conversion): void {
  // Go takes an empty name for UTC.
  const zone = schedule.text('time_zone') || 'UTC'
  if (zone === 'Local') return
  try {
    new Intl.DateTimeFormat('en', { timeZone: zone })
  } catch {
    schedule.unreadable('time_zone')
    return
  }
  const common = (conversion.settings.timeZone ??= zone)
  if (common === zone) return
  const problem = {
    what: `All schedules use one time zone, ${common}.`,
    hint: 'Adjust the times on the page.',
  }
  conversion.omit(schedule.placeOf('time_zone'), problem, zone)
}
