// Imports the exports of a DNS provider, one zone from each file. A dry run comes first.

import { useState } from 'preact/hooks'
import type { ResultOf } from '../../server/operations/all-operations.ts'
import { lineOf } from '../controls/command-line.ts'
import { Copyable, submitting, valuesOf } from '../controls/fields.tsx'
import { Card, Heading } from '../controls/layout.tsx'
import { useOnChange } from '../controls/on-change.tsx'
import { Advised, Badge, type Tone, Warnings } from '../controls/states.tsx'
import { countText, sentenceText } from '../format-text.ts'
import { ActionSteps, useAction } from '../wallet/action.tsx'
import { YesButton } from '../wallet/question.tsx'
import { domainLink, type ListedDomain } from './domain-state.tsx'
import {
  ChoiceFields,
  choicesOf,
  type ExportedFile,
  FilesInput,
  type ImportChoices,
  optionsOf,
} from './import-fields.tsx'
import { SharedGlue } from './name-servers.tsx'
import { ReplaceButton } from './replace-button.tsx'

type Outcomes = ResultOf<'domain.addFiles'>
type Outcome = Outcomes['domains'][number]

const errorLinesShown = 10
const labels: Readonly<Record<Outcome['status'] | 'replaced', readonly [Tone, string]>> = {
  ready: ['info', 'Ready'],
  added: ['good', 'Imported'],
  replaced: ['good', 'Replaced'],
  unchanged: ['plain', 'Already there'],
  failed: ['bad', 'Not imported'],
}

export const claimedForText = (site: string): string =>
  `New domains are claimed for your name ${site}. Keep that name: the claims end when it gets another owner.`

function failedFirst(outcomes: readonly Outcome[]): Outcome[] {
  return [...outcomes.filter(({ error }) => error), ...outcomes.filter(({ error }) => !error)]
}

export function ImportPage({ domains }: { readonly domains: readonly ListedDomain[] }) {
  const action = useAction()
  const onChange = useOnChange()
  const [files, setFiles] = useState<readonly ExportedFile[]>([])
  const [choices, setChoices] = useState<ImportChoices>({})
  const [outcomes, setOutcomes] = useState<Outcomes>()
  const countOf = (wanted: Outcome['status']): number =>
    outcomes?.domains.filter(({ status }) => status === wanted).length ?? 0
  const readyCount = countOf('ready')
  const submit = async (): Promise<void> => {
    const dryRun = readyCount === 0
    setOutcomes(await action.perform('domain.addFiles', { files: [...files], ...choices, dryRun }))
    if (!dryRun) onChange()
  }
  const choose = (chosen: readonly ExportedFile[]): void => {
    if (action.isRunning) return
    setFiles(chosen)
    setOutcomes(undefined)
  }
  const edited = (form: HTMLFormElement): void => {
    setChoices(choicesOf(valuesOf(form)))
    setOutcomes(undefined)
  }
  const summary =
    readyCount > 0
      ? 'Nothing has been changed yet.'
      : `${countOf('added')} imported, ${countOf('unchanged')} already there, ${countOf('failed')} not imported.`
  return (
    <div class="narrow">
      <Heading
        title="Import files"
        above={['Domains', '#domains']}
        note="Each file becomes a zone. Zone files work, and so do the exports of most DNS providers."
      />
      <div class="stack">
        <section>
          <form class="stack" onInput={event => edited(event.currentTarget)} onSubmit={submitting(submit)}>
            <fieldset class="stack" disabled={action.isRunning}>
              <FilesInput files={files} choose={choose} />
              <ChoiceFields />
            </fieldset>
            <details>
              <summary>The same in a terminal</summary>
              <Copyable
                text={lineOf({ command: 'domain add', arguments: ['FOLDER'], options: optionsOf(choices) })}
              />
            </details>
            <ActionSteps action={action} />
            <div class="buttons">
              {action.question ? (
                <>
                  <YesButton question={action.question} />
                  <button type="button" onClick={() => action.question?.answer(false)}>
                    Cancel
                  </button>
                </>
              ) : (
                <button type="submit" class="main" disabled={action.isRunning || files.length === 0}>
                  {readyCount === 0 ? 'Check the files' : `Import ${countText(readyCount, 'zone')}`}
                </button>
              )}
            </div>
          </form>
        </section>
        {outcomes && (
          <Card title="Zones" note={<span role="status">{summary}</span>}>
            <Warnings texts={outcomes.site === undefined ? [] : [claimedForText(outcomes.site)]} />
            {countOf('added') > 0 && (
              <p class="notice info">
                The new zones are not signed. If a domain uses DNSSEC today, sign it before you change its
                name servers. Its page shows how.
              </p>
            )}
            {readyCount === 0 && <SharedGlue domains={domains} />}
            <ul class="outcomes">
              {failedFirst(outcomes.domains).map((outcome, i) => (
                <OutcomeLine
                  key={`${i} ${outcome.file}`}
                  outcome={outcome}
                  listed={domains.find(({ domain }) => domain === outcome.domain)}
                  file={files.find(({ name }) => name === outcome.file)!}
                  choices={choices}
                />
              ))}
            </ul>
          </Card>
        )}
      </div>
    </div>
  )
}

interface OutcomeProps {
  readonly outcome: Outcome
  readonly listed: ListedDomain | undefined
  readonly file: ExportedFile
  readonly choices: ImportChoices
}

function OutcomeLine({ outcome, listed, file, choices }: OutcomeProps) {
  const [isReplaced, setReplaced] = useState(false)
  const { domain, status, recordCount, error, warnings, changed } = outcome
  const [tone, label] = labels[isReplaced ? 'replaced' : status]
  const name = <b>{domain ?? <bdi>{file.name}</bdi>}</b>
  const about = [domain !== undefined && file.name, recordCount > 0 && countText(recordCount, 'record')]
  const failure = isReplaced ? undefined : error
  return (
    <li>
      <div class="beside">
        <Badge tone={tone}>{label}</Badge>
        {listed ? <a href={domainLink(listed.domain)}>{name}</a> : name}
        <bdi class="soft">{about.filter(Boolean).join(' · ')}</bdi>
        {status === 'failed' && recordCount > 0 && listed?.mayChange && (
          <ReplaceButton
            domain={listed.domain}
            file={file}
            choices={choices}
            onDone={() => setReplaced(true)}
          />
        )}
      </div>
      {failure && <Lines tone="bad" texts={failure.message.split('\n', errorLinesShown)} />}
      {failure && (
        <div class="line soft">
          <Advised message={`\n${failure.hint}`} />
        </div>
      )}
      <Lines tone="warning" texts={warnings} />
      {changed.length > 0 && (
        <details>
          <summary>{countText(changed.length, 'note')}</summary>
          <Lines tone="soft" texts={changed} />
        </details>
      )}
    </li>
  )
}

function Lines({ tone, texts }: { readonly tone: string; readonly texts: readonly string[] }) {
  return (
    <>
      {texts.map((text, i) => (
        <div key={i} class={`line ${tone}`}>
          <Advised message={sentenceText(text)} />
        </div>
      ))}
    </>
  )
}
