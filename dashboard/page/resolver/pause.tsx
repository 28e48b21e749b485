// The running pauses of blocking, and the form that begins one.

import { pauseText } from '../../../local-resolver/api/rule-text.ts'
import { Problem } from '../controls/states.tsx'
import { ClientField } from './client-field.tsx'
import { onForm, useChange, usePage } from './page-state.tsx'

const lengths = { 5: '5 minutes', 30: '30 minutes', 60: '1 hour', 240: '4 hours' }

function pausePath(minutes: string, client: string | undefined, clientRules = false): string {
  return `/pause?${new URLSearchParams({ minutes, clientRules: `${clientRules}`, ...(client && { client }) })}`
}

export function RunningPauses() {
  const { pauses, access } = usePage().status
  const change = useChange()
  return (
    <>
      {pauses.map(pause => (
        <div key={pause.client ?? ''} class="banner whole">
          <p class="bad breaks">{pauseText(pause)}</p>
          {access.isAdmitted && (
            <button
              type="button"
              aria-label={pause.client && `Block again for ${pause.client}`}
              onClick={() => change.run(`${pausePath('0', pause.client)}&keepOthers=true`)}
            >
              Block again
            </button>
          )}
        </div>
      ))}
      <Problem text={change.problem} />
    </>
  )
}

interface PauseFormProps {
  /** Without it, the user chooses one, or all. */
  readonly client?: string
  readonly onDone: () => void
}

export function PauseForm({ client, onDone }: PauseFormProps) {
  const change = useChange()
  const pause = onForm(async field => {
    const path = pausePath(field('minutes'), client ?? field('client').trim(), field('clientRules') !== '')
    if ((await change.run(path)) !== undefined) onDone()
  })
  return (
    <form class="whole" onSubmit={pause}>
      {client === undefined && (
        <ClientField label="Only for this client or IP address" placeholder="All clients" />
      )}
      <label>
        Pause for
        <select name="minutes">
          {Object.entries(lengths).map(([minutes, text]) => (
            <option key={minutes} value={minutes}>
              {text}
            </option>
          ))}
        </select>
      </label>
      <button type="submit" class="main" disabled={change.isRunning}>
        Pause
      </button>
      <label class="check lines">
        <input name="clientRules" type="checkbox" />
        Also pause what is set for {client ?? 'single clients'}: rules, lists, services, schedules and safe
        search
      </label>
      <Problem text={change.problem} />
    </form>
  )
}
