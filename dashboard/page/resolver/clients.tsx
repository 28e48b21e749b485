// Clients that have a name, and rules, lists, services and schedules of their own.

import { useState } from 'preact/hooks'
import type { Client } from '../../../local-resolver/api/settings.ts'
import { Problem } from '../controls/states.tsx'
import { toast } from '../controls/toasts.tsx'
import { ServiceField } from './blocked-services.tsx'
import { Devices } from './devices.tsx'
import { useSettings } from './lists.tsx'
import { linesIn, onForm, useChange, useDraft } from './page-state.tsx'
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
        <ClientForm key={client.name} client={client} all={clients} />
      ))}
      <ClientForm all={clients} />
      <PasswordForm />
    </div>
  )
}

const noClient: Client = { name: '', addresses: [], usesCommonLists: true, block: [], rules: [] }
/** Services and schedules have no names, and report their own changes. */
const hasName = ({ target }: Event): boolean => (target as HTMLInputElement).name !== ''

/** Without `client`, the form adds one. */
function ClientForm({ client, all }: { readonly client?: Client; readonly all: readonly Client[] }) {
  const change = useChange()
  const [draft, setDraft] = useDraft<{ typed: Client; basedOn: Client }>(`client ${client?.name ?? ''}`)
  const { typed, basedOn } = draft ?? { typed: client ?? noClient, basedOn: client ?? noClient }
  const [isPausing, setPausing] = useState(false)
  const set = (changes: Partial<Client>): void => setDraft({ typed: { ...typed, ...changes }, basedOn })
  const edit = onForm(field =>
    set({
      name: field('name').trim(),
      addresses: field('addresses').match(/[^\s,]+/g) ?? [],
      usesCommonLists: field('common') !== '',
      block: linesIn(field('block')),
      rules: linesIn(field('rules')),
      unblock: unlessEmpty(linesIn(field('unblock'))),
      safeSearch: field('safeSearch') === '' ? undefined : field('safeSearch') === 'true',
      usesCommonServices: field('commonServices') === '' ? false : undefined,
    }),
  )
  const replacedBy = (own: Client[]) => all.flatMap(other => (other === client ? own : other))
  const saveAll = async (clients: readonly Client[], done: string): Promise<boolean> => {
    if (!(await change.run('/settings', { clients, expected: { clients: replacedBy([basedOn]) } })))
      return false
    setDraft(undefined)
    toast(done)
    return true
  }
  const save = onForm(async (_, form) => {
    const saved = { ...typed, schedules: unlessEmpty(schedulesToSave(typed.schedules ?? [])) }
    const clients = client ? replacedBy([saved]) : [...all, saved]
    if ((await saveAll(clients, `${saved.name} is saved.`)) && !client) form.reset()
  })
  const remove = () =>
    confirm(`Remove ${basedOn.name} with its rules and schedules?`) &&
    saveAll(replacedBy([]), `${basedOn.name} is removed.`)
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
      <form key={JSON.stringify(basedOn)} onInput={event => hasName(event) && edit(event)} onSubmit={save}>
        <label class="fills">
          Name
          <input name="name" defaultValue={typed.name} maxLength={60} placeholder="Family tablet" required />
        </label>
        <label class="fills">
          Hardware addresses, IP addresses or networks
          <input
            name="addresses"
            defaultValue={typed.addresses.join(', ')}
            placeholder="3a:5c:91:0e:77:b2"
            required
          />
        </label>
        <label>
          Safe search
          <select name="safeSearch" value={`${typed.safeSearch ?? ''}`}>
            {Object.entries(safeSearchChoices).map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
          </select>
        </label>
        <ServiceField ids={typed.blockServices ?? []} onChange={blockServices => set({ blockServices })} />
        <ScheduleFields schedules={typed.schedules ?? []} onChange={schedules => set({ schedules })} />
        <label class="lines">
          Its own rules: ||example.com^ blocks a whole site, example.com only that name
          <textarea name="rules" rows={3} spellcheck={false} defaultValue={typed.rules.join('\n')} />
        </label>
        <label class="lines">
          URLs of its own block lists
          <textarea name="block" rows={2} spellcheck={false} defaultValue={typed.block.join('\n')} />
        </label>
        <label class="lines">
          URLs of its own lists of exceptions
          <textarea name="unblock" rows={1} spellcheck={false} defaultValue={typed.unblock?.join('\n')} />
        </label>
        <label class="check lines">
          <input name="common" type="checkbox" defaultChecked={typed.usesCommonLists} />
          The common lists and rules apply too
        </label>
        <label class="check lines">
          <input name="commonServices" type="checkbox" defaultChecked={typed.usesCommonServices ?? true} />
          The common services are blocked too
        </label>
        <button type="submit" class="main" disabled={change.isRunning || !draft}>
          {client ? 'Save' : 'Add client'}
        </button>
        {client && (
          <button type="button" disabled={change.isRunning} onClick={remove}>
            Remove
          </button>
        )}
        {draft && <span class="warning">Not saved yet.</span>}
      </form>
      <Problem text={change.problem} />
    </section>
  )
}
