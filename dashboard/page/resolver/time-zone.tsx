// The choice of the time zone of schedules. A server often runs in UTC, and would move bedtime by hours.

import { Problem } from '../controls/states.tsx'
import { useChange, usePage } from './page-state.tsx'

interface TimeZoneFieldProps {
  readonly timeZone: string
  readonly onChange: (timeZone: string) => void
}

export function TimeZoneField({ timeZone, onChange }: TimeZoneFieldProps) {
  const zones = new Set(['', 'UTC', ...Intl.supportedValuesOf('timeZone'), timeZone])
  return (
    <label class="lines">
      Time zone of all schedules
      <select value={timeZone} onChange={event => onChange(event.currentTarget.value)}>
        {[...zones].map(zone => (
          <option key={zone} value={zone}>
            {zone || "That of the resolver's machine"}
          </option>
        ))}
      </select>
    </label>
  )
}

/** Offers the time zone of the browser, if its clock differs from that of the schedules. */
export function TimeZoneWarning() {
  const { timeZone } = usePage().status
  const change = useChange()
  if (timeZone === null) return null
  const now = new Date()
  if (now.toLocaleString('en', { timeZone }) === now.toLocaleString('en')) return null
  const ownZone = Intl.DateTimeFormat().resolvedOptions().timeZone
  return (
    <div class="whole">
      <p class="warning breaks">
        Schedules follow the time zone {timeZone}, but your browser uses {ownZone}.
      </p>
      <button
        type="button"
        class="small"
        disabled={change.isRunning}
        onClick={() => change.run('/settings', { timeZone: ownZone })}
      >
        Use {ownZone}
      </button>
      <Problem text={change.problem} />
    </div>
  )
}
