// The fields for the weekly schedules of a client, or of all.

import type { Schedule } from '../../../local-resolver/api/settings.ts'
import { ServiceField } from './blocked-services.tsx'
import { linesIn, usePage } from './page-state.tsx'
import { TimeZoneWarning } from './time-zone.tsx'

type Weekday = Schedule['days'][number]

const dayNames: Readonly<Record<Weekday, string>> = {
  mon: 'Mon',
  tue: 'Tue',
  wed: 'Wed',
  thu: 'Thu',
  fri: 'Fri',
  sat: 'Sat',
  sun: 'Sun',
}
const week = Object.keys(dayNames) as Weekday[]
const bedtime: Schedule = { days: week, from: '21:00', to: '07:00', blockAll: true }

/** An empty list is left out of the configuration file. */
export function unlessEmpty<Entry>(list: readonly Entry[]): readonly Entry[] | undefined {
  return list.length > 0 ? list : undefined
}

export function schedulesToSave(schedules: readonly Schedule[]): Schedule[] {
  return schedules.map(({ blockAll, blockServices = [], rules = [], ...times }) => ({
    ...times,
    blockAll: blockAll || undefined,
    blockServices: unlessEmpty(blockServices),
    rules: unlessEmpty(linesIn(rules.join('\n'))),
  }))
}

interface ScheduleFieldsProps {
  readonly schedules: readonly Schedule[]
  readonly onChange: (schedules: Schedule[]) => void
}

export function ScheduleFields({ schedules, onChange }: ScheduleFieldsProps) {
  return (
    <>
      {schedules.map((schedule, i) => (
        <OneSchedule
          key={i}
          title={`Schedule ${i + 1}`}
          schedule={schedule}
          onChange={changes => onChange(schedules.with(i, { ...schedule, ...changes }))}
          onRemove={() => onChange(schedules.toSpliced(i, 1))}
        />
      ))}
      {schedules.length > 0 && <TimeZoneWarning />}
      <div class="whole">
        <button type="button" class="small" onClick={() => onChange([...schedules, bedtime])}>
          Add a schedule
        </button>
      </div>
    </>
  )
}

interface OneScheduleProps {
  readonly title: string
  readonly schedule: Schedule
  readonly onChange: (changes: Partial<Schedule>) => void
  readonly onRemove: () => void
}

function OneSchedule({ title, schedule, onChange, onRemove }: OneScheduleProps) {
  const { timeZone } = usePage().status
  const { days, blockAll = false, blockServices = [], rules = [] } = schedule
  const toggle = (day: Weekday): void =>
    onChange({ days: week.filter(other => days.includes(other) !== (other === day)) })
  const timeField = (label: string, key: 'from' | 'to') => (
    <label>
      {label}
      <input
        type="time"
        required
        value={schedule[key].replace(/^\d:/, '0$&').replace('24:', '00:')}
        onInput={event => onChange({ [key]: event.currentTarget.value })}
      />
    </label>
  )
  return (
    <fieldset class="schedule whole">
      <legend>
        {title} {timeZone && <span class="soft">in the time zone {timeZone}</span>}
      </legend>
      <div class="beside whole weekdays">
        {week.map(day => (
          <label key={day} class="check">
            <input
              type="checkbox"
              checked={days.includes(day)}
              required={days.length === 0}
              onChange={() => toggle(day)}
            />
            {dayNames[day]}
          </label>
        ))}
      </div>
      {timeField('From', 'from')}
      {timeField('To', 'to')}
      <label class="check lines">
        <input type="checkbox" checked={blockAll} onChange={() => onChange({ blockAll: !blockAll })} />
        No Internet: block everything but the names of the home
      </label>
      <ServiceField ids={blockServices} onChange={ids => onChange({ blockServices: ids })} />
      <label class="lines">
        Rules during this time
        <textarea
          rows={2}
          spellcheck={false}
          placeholder={blockAll ? '@@||school.example^' : '||games.example^'}
          value={rules.join('\n')}
          onInput={event => onChange({ rules: event.currentTarget.value.split('\n') })}
        />
      </label>
      <button type="button" class="small" onClick={onRemove}>
        Remove {title.toLowerCase()}
      </button>
    </fieldset>
  )
}
