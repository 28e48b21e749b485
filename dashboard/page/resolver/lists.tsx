// The lists, rules and local records that apply to all clients.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { EditableSettings } from '../../../local-resolver/api/settings.ts'
import { Problem } from '../controls/states.tsx'
import { useAnswer } from '../use-polling.tsx'
import { ListTable } from './list-table.tsx'
import { linesIn, onForm, useChange, useDraft, usePage } from './page-state.tsx'

export function useSettings() {
  return useAnswer<EditableSettings>('/settings', '', usePage().round)
}

export function Lists() {
  const { file } = usePage().status.configuration
  const { answer: settings, problem, retry } = useSettings()
  if (settings === undefined) return <Problem text={problem} retry={retry} />
  return (
    <div class="grid">
      <ListTable settings={settings} />
      <LinesForm
        name="rules"
        lines={settings.rules}
        title="Your rules"
        example={'||ads.example^\n@@||shop.example^'}
      >
        They override the lists. <code>||example.com^</code> blocks a whole site, and{' '}
        <code>@@||example.com^</code> allows it. A plain <code>example.com</code> blocks only that name, not{' '}
        <code>www.example.com</code>. <code>/^ads\d+\./</code> is a regular expression.
      </LinesForm>
      <LinesForm
        name="localRecords"
        lines={settings.localRecords}
        title="Local records"
        example="192.168.1.9 nas.lan"
      >
        Write an address and its names, or a record such as <code>*.dev.lan A 127.0.0.1</code> or{' '}
        <code>photos.lan CNAME nas.lan</code>.
      </LinesForm>
      <p class="wide soft breaks">Changes are saved in {file}.</p>
    </div>
  )
}

interface LinesFormProps {
  readonly name: 'rules' | 'localRecords'
  readonly lines: readonly string[]
  readonly title: string
  readonly example: string
  readonly children: ComponentChildren
}

function LinesForm({ name, lines, title, example, children }: LinesFormProps) {
  const change = useChange()
  const [typed, setTyped] = useDraft<{ readonly text: string; readonly basedOn: readonly string[] }>(name)
  const [isSaved, setSaved] = useState(false)
  const save = onForm(async field => {
    const body = { [name]: linesIn(field('lines')), expected: { [name]: typed?.basedOn ?? lines } }
    if ((await change.run('/settings', body)) === undefined) return
    setTyped(undefined)
    setSaved(true)
  })
  return (
    <section>
      <h2>{title}</h2>
      <p class="soft">{children}</p>
      <form onSubmit={save}>
        <label class="lines">
          <span class="hidden">{title}</span>
          <textarea
            name="lines"
            rows={8}
            placeholder={example}
            spellcheck={false}
            value={typed?.text ?? lines.join('\n')}
            onInput={event => setTyped({ text: event.currentTarget.value, basedOn: typed?.basedOn ?? lines })}
          />
        </label>
        <button
          type="submit"
          aria-label={`Save ${title.toLowerCase()}`}
          disabled={change.isRunning || typed === undefined}
        >
          Save
        </button>
        {isSaved && typed === undefined && <span class="good">Saved and applied.</span>}
      </form>
      <Problem text={change.problem} />
    </section>
  )
}
