// Clients that have a name, and rules, lists, services and schedules of their own.

import { useState } from 'preact/hooks'
import type { Client } from '../../../local-resolver/api/settings.ts'
import { Problem } from '../controls/states.tsx'
import { ServiceField } from './blocked-services.tsx'
import { Devices } from './devices.tsx'
import { useSettings } from './lists.tsx'
import { linesIn, onForm, useChange } from './page-state.tsx'
import { PauseForm } from './pause.tsx'
import { ScheduleFields, schedulesToSave, unlessEmpty } from './schedule-fields.tsx'
import { PasswordForm } from './sign-in.tsx'

const safeSearchChoices = { '': 'As for all clients', true: 'On', false: 'Off' }

export function Clients() {
  const { answer: settings, problem, retry } = useSettings()
  if (settings === undefined) return <Problem text={problem} retry={retry} />
  const { clients } = settings
  return (
    <div class="grid">
      <Devices clients={clients} />
      {clients.map(client => (
        <ClientForm key={JSON.stringify(client)} client={client} all={clients} />
      ))}
      <ClientForm all={clients} />
      <PasswordForm />
    </div>
  )
}

/** Without `client`, the form adds one. */
function ClientForm({ client, all }: { readonly client?: Client; readonly all: readonly Client[] }) {
  const change = useChange()
  const [safeSearch, setSafeSearch] = useState(`${client?.safeSearch ?? ''}`)
  const [services, setServices] = useState(client?.blockServices ?? [])
  const [schedules, setSchedules] = useState(client?.schedules ?? [])
  const [isPausing, setPausing] = useState(false)
  const saveAll = (clients: readonly Client[]) =>
    change.run('/settings', { clients, expected: { clients: all } })
  const save = onForm(async (field, form) => {
    const typed: Client = {
      ...client,
      name: field('name').trim(),
      addresses: field('addresses')
        .split(/[\s,]+/)
        .filter(Boolean),
      usesCommonLists: field('common') !== '',
      block: linesIn(field('block')),
      rules: linesIn(field('rules')),
      unblock: unlessEmpty(linesIn(field('unblock'))),
      safeSearch: safeSearch === '' ? undefined : safeSearch === 'true',
      usesCommonServices: field('commonServices') === '' ? false : undefined,
      blockServices: unlessEmpty(services),
      schedules: unlessEmpty(schedulesToSave(schedules)),
    }
    const clients = client ? all.map(other => (other.name === client.name ? typed : other)) : [...all, typed]
    if ((await saveAll(clients)) === undefined || client !== undefined) return
    form.reset()
    setSafeSearch('')
    setServices([])
    setSchedules([])
  })
  const remove = () =>
    confirm(`Remove ${client?.name} with its rules and schedules?`) &&
    saveAll(all.filter(({ name }) => name !== client?.name))
  return (
    <section aria-label={client?.name ?? 'New client'}>
      <div class="heading">
        <h2 class="breaks">{client?.name ?? 'New client'}</h2>
        {client && (
          <button
            type="button"
            class="small"
            aria-expanded={isPausing}
            onClick={() => setPausing(!isPausing)}
          >
            Pause…
          </button>
        )}
      </div>
      {client && isPausing && <PauseForm client={client.name} onDone={() => setPausing(false)} />}
      <form onSubmit={save}>
        <label class="fills">
          Name
          <input name="name" defaultValue={client?.name} placeholder="Family tablet" required />
        </label>
        <label class="fills">
          Hardware addresses, IP addresses or networks
          <input
            name="addresses"
            defaultValue={client?.addresses.join(', ')}
            placeholder="3a:5c:91:0e:77:b2"
            required
          />
        </label>
        <label>
          Safe search
          <select value={safeSearch} onChange={event => setSafeSearch(event.currentTarget.value)}>
            {Object.entries(safeSearchChoices).map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
          </select>
        </label>
        <ServiceField ids={services} onChange={setServices} />
        <ScheduleFields schedules={schedules} onChange={setSchedules} />
        <label class="lines">
          Its own rules: ||example.com^ blocks a whole site, example.com only that name
          <textarea name="rules" rows={3} spellcheck={false} defaultValue={client?.rules.join('\n')} />
        </label>
        <label class="lines">
          URLs of its own block lists
          <textarea name="block" rows={2} spellcheck={false} defaultValue={client?.block.join('\n')} />
        </label>
        <label class="lines">
          URLs of its own lists of exceptions
          <textarea name="unblock" rows={1} spellcheck={false} defaultValue={client?.unblock?.join('\n')} />
        </label>
        <label class="check lines">
          <input name="common" type="checkbox" defaultChecked={client?.usesCommonLists ?? true} />
          The common lists and rules apply too
        </label>
        <label class="check lines">
          <input name="commonServices" type="checkbox" defaultChecked={client?.usesCommonServices ?? true} />
          The common services are blocked too
        </label>
        <button type="submit" class="main" disabled={change.isRunning}>
          {client ? 'Save' : 'Add client'}
        </button>
        {client && (
          <button type="button" disabled={change.isRunning} onClick={remove}>
            Remove
          </button>
        )}
      </form>
      <Problem text={change.problem} />
    </section>
  )
}
