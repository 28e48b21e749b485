// Safe search, blocked services and schedules for all clients.

import { useState } from 'preact/hooks'
import { scheduleText } from '../../../local-resolver/api/rule-text.ts'
import type { EditableSettings } from '../../../local-resolver/api/settings.ts'
import { Problem } from '../controls/states.tsx'
import { ServiceField } from './blocked-services.tsx'
import { useSettings } from './lists.tsx'
import { onForm, useChange, useDraft, usePage } from './page-state.tsx'
import { ScheduleFields, schedulesToSave } from './schedule-fields.tsx'
import { TimeZoneField } from './time-zone.tsx'

type Changes = Partial<Pick<EditableSettings, 'safeSearch' | 'blockServices' | 'schedules' | 'timeZone'>>

export function Family() {
  const { answer: settings, problem, retry } = useSettings()
  if (settings === undefined) return <Problem text={problem} retry={retry} />
  return (
    <div class="grid">
      <FamilyForm settings={settings} />
      <RunningSchedules />
    </div>
  )
}

function FamilyForm({ settings }: { readonly settings: EditableSettings }) {
  const change = useChange()
  const [changes, setChanges] = useDraft<Changes>('family')
  /** The values on which `changes` are based. */
  const [expected, setExpected] = useDraft<Changes>('family before')
  const [isSaved, setSaved] = useState(false)
  const { safeSearch, blockServices, schedules, timeZone } = { ...settings, ...changes }
  const set = <Key extends keyof Changes>(key: Key, value: Changes[Key]): void => {
    setExpected({ [key]: settings[key], ...expected })
    setChanges({ ...changes, [key]: value })
  }
  const save = onForm(async () => {
    const body = { ...changes, schedules: changes?.schedules && schedulesToSave(schedules), expected }
    if ((await change.run('/settings', body)) === undefined) return
    setChanges(undefined)
    setExpected(undefined)
    setSaved(true)
  })
  return (
    <section>
      <h2>For all clients</h2>
      <p class="soft">
        To restrict only a child's device, add it under <a href="#clients">Clients</a>.
      </p>
      <form onSubmit={save}>
        <label class="check lines">
          <input type="checkbox" checked={safeSearch} onChange={() => set('safeSearch', !safeSearch)} />
          Safe search at Google, YouTube, Bing, DuckDuckGo and others
        </label>
        <ServiceField ids={blockServices} onChange={ids => set('blockServices', ids)} />
        <ScheduleFields schedules={schedules} onChange={all => set('schedules', all)} />
        <TimeZoneField timeZone={timeZone} onChange={zone => set('timeZone', zone)} />
        <button type="submit" class="main" disabled={change.isRunning || changes === undefined}>
          Save
        </button>
        {isSaved && changes === undefined && <span class="good">Saved.</span>}
      </form>
      <Problem text={change.problem} />
    </section>
  )
}

function RunningSchedules() {
  const { runningSchedules, timeZone } = usePage().status
  return (
    <section>
      <h2>Running schedules</h2>
      {runningSchedules.map(schedule => (
        <p key={schedule.name} class="breaks">
          {scheduleText(schedule, timeZone!)}
        </p>
      ))}
      {runningSchedules.length === 0 && <p class="none">No schedule runs now.</p>}
      <p class="soft">
        {timeZone !== null && `Schedules follow the time zone ${timeZone}. `}A schedule from 21:00 to 07:00
        ends on the next morning.
      </p>
    </section>
  )
}
