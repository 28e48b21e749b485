// The block and allow lists: how large and how fresh each is, and the controls that add, switch and update them.

import { useState } from 'preact/hooks'
import { sizeText } from '../../../base/bytes.ts'
import { agoText } from '../../../client/operations/duration-text.ts'
import type { ListState, ListUpdate } from '../../../local-resolver/api/lists.ts'
import type { EditableSettings } from '../../../local-resolver/api/settings.ts'
import { Problem } from '../controls/states.tsx'
import { countText } from '../format-text.ts'
import { type Change, onForm, useChange, usePage } from './page-state.tsx'

const kinds: Readonly<Record<string, string>> = {
  block: 'blocks',
  unblock: 'allows',
  hosts: 'addresses',
  records: 'records',
  services: 'services',
}

const units: Readonly<Record<string, string>> = { records: 'record', services: 'service' }

/** Suggested lists for users who have none yet. */
const suggestions = {
  'https://adguardteam.github.io/AdGuardSDNSFilter/Filters/filter.txt': 'AdGuard DNS filter',
  'https://raw.githubusercontent.com/StevenBlack/hosts/master/hosts': "Steven Black's hosts",
  'https://small.oisd.nl/': 'OISD small',
}

export function ListTable({ settings }: { readonly settings: EditableSettings }) {
  const { lists } = usePage().status
  const change = useChange()
  /** Null while an update runs. */
  const [updates, setUpdates] = useState<readonly ListUpdate[] | null>()
  const update = async (list?: string): Promise<void> => {
    setUpdates(null)
    setUpdates((await change.run<{ lists: ListUpdate[] }>('/lists/update', { list }))?.lists)
  }
  const add = onForm(async (field, form) => {
    const kind = field('kind') as 'block' | 'unblock'
    const urls = [...new Set([...settings[kind], field('url').trim()])]
    const expected = { [kind]: settings[kind] }
    if ((await change.run('/settings', { [kind]: urls, expected })) !== undefined) form.reset()
  })
  return (
    <section class="wide">
      <h2>Lists</h2>
      {lists.length === 0 && <p class="none">There is no list yet. The field below suggests some.</p>}
      <ul class="list-rows">
        {lists.map(list => (
          <ListRow key={`${list.kind} ${list.file}`} {...{ list, settings, change, update }} />
        ))}
      </ul>
      {lists.some(list => !list.isDisabled) && (
        <div class="buttons">
          <button type="button" disabled={change.isRunning} onClick={() => update()}>
            Update all now
          </button>
          <span role="status">{updates === null ? 'Updating…' : updates && summaryOf(updates)}</span>
        </div>
      )}
      <form onSubmit={add}>
        <label class="fills">
          URL of a list
          <input name="url" type="url" list="suggestions" required />
        </label>
        <datalist id="suggestions">
          {Object.entries(suggestions).map(([url, title]) => (
            <option key={url} value={url}>
              {title}
            </option>
          ))}
        </datalist>
        <label>
          Its names are
          <select name="kind">
            <option value="block">blocked</option>
            <option value="unblock">allowed</option>
          </select>
        </label>
        <button type="submit" class="main" disabled={change.isRunning}>
          Add list
        </button>
      </form>
      <Problem text={change.problem} />
    </section>
  )
}

function summaryOf(updates: readonly ListUpdate[]): string {
  const groups = Map.groupBy(updates, ({ result }) => result)
  return `${[...groups].map(([result, { length }]) => `${countText(length, 'list')} ${result}`).join(', ')}.`
}

interface ListRowProps {
  readonly list: ListState
  readonly settings: EditableSettings
  readonly change: Change
  readonly update: (list: string) => void
}

function ListRow({ list, settings, change, update }: ListRowProps) {
  const { file, title, kind, firstIgnored, problem, isDisabled } = list
  const own = kind === 'block' || kind === 'unblock' ? settings[kind] : undefined
  const button = (text: string, onClick: () => void) => (
    <button type="button" aria-label={`${text} ${file}`} disabled={change.isRunning} onClick={onClick}>
      {text}
    </button>
  )
  const without = (files: readonly string[]): string[] => files.filter(other => other !== file)
  const remove = async (): Promise<void> => {
    if (!confirm(`Remove the list ${title ?? file}?`)) return
    const isShared = settings.clients.some(client =>
      [...client.block, ...(client.unblock ?? [])].includes(file),
    )
    const forgotten = isDisabled && !isShared && { disabledLists: without(settings.disabledLists) }
    const expected = { [kind]: own, disabledLists: settings.disabledLists }
    await change.run('/settings', { [kind]: without(own!), ...forgotten, expected })
  }
  return (
    <li>
      <div class="breaks">
        <bdi class={isDisabled ? 'soft' : undefined}>{title ?? file}</bdi>{' '}
        <span class="soft">{kinds[kind]}</span>
        {title !== undefined && <div class="soft">{file}</div>}
        <div
          class="soft"
          title={firstIgnored && `First ignored line ${firstIgnored.line}: ${firstIgnored.text}`}
        >
          {factsOf(list)}
        </div>
        {problem && <div class="bad">Not updated: {problem.replace(`${file}: `, '')}</div>}
      </div>
      <div class="buttons">
        {!isDisabled && /^https?:/i.test(file) && button('Update', () => update(file))}
        {own &&
          button(isDisabled ? 'Switch on' : 'Switch off', () =>
            change.run('/lists/switch', { list: file, isDisabled: !isDisabled }),
          )}
        {own?.includes(file) && button('Remove', remove)}
      </div>
    </li>
  )
}

function factsOf(list: ListState): string {
  const { kind, names, ignored, bytes, updatedAt, checkedAt } = list
  if (list.isPending) return list.problem ? 'Not in force yet' : 'Not in force yet: downloading'
  const facts = [
    list.isDisabled ? 'Switched off' : countText(names, units[kind] ?? 'name'),
    bytes !== undefined && sizeText(bytes),
    ignored > 0 && `${countText(ignored, 'line')} ignored`,
    updatedAt !== undefined && `${list.problem ? 'version from' : 'updated'} ${agoText(updatedAt)}`,
    checkedAt !== undefined && !list.problem && `checked ${agoText(checkedAt)}`,
  ]
  return facts.filter(Boolean).join(' · ')
}
