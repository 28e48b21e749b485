// Publishes a folder: the visitor chooses it, sees what changes and what it costs, and then publishes it.

import { useState } from 'preact/hooks'
import { sizeText } from '../../../base/bytes.ts'
import { messageLengthMax } from '../../../registry-contract/signed/noted-versions.ts'
import type { PlanOverview } from '../../overviews/network-overview.ts'
import { DropZone } from '../controls/drop-zone.tsx'
import { submitting } from '../controls/fields.tsx'
import { Card, SiteLink } from '../controls/layout.tsx'
import { Difference } from '../controls/lists.tsx'
import { useOnChange } from '../controls/on-change.tsx'
import { Loading, Problem, type ProblemText, Warnings } from '../controls/states.tsx'
import { Figures } from '../figure-row.tsx'
import { inxtText } from '../format-amounts.ts'
import { countText } from '../format-text.ts'
import { useNetwork } from '../network/network-state.tsx'
import { chosenFiles, droppedFiles, type SiteFile, sendFiles } from '../sites/site-files.tsx'
import type { SiteProps } from '../sites/site-state.tsx'
import { ActionSteps, useAction } from '../wallet/action.tsx'
import { YesButton } from '../wallet/question.tsx'
import { runAction } from '../wallet/run-action.ts'
import { changeLines } from './change-lines.ts'
import {
  edgeRules,
  noSettings,
  SettingsForm,
  type SiteSettings,
  useLiveSettings,
} from './publication-settings.tsx'

export function NewVersion({ site }: SiteProps) {
  return (
    <Card
      class="wide"
      title="Publish a folder"
      note="The folder replaces all files of the site. You see the changes first."
    >
      <Publish fixedName={site.name} />
    </Card>
  )
}

export function Publish({ fixedName }: { readonly fixedName?: string }) {
  const { suffix, isPrivate } = useNetwork()
  const [name, setName] = useState(fixedName ?? '')
  const [message, setMessage] = useState('')
  const [files, setFiles] = useState<readonly SiteFile[]>([])
  const [plan, setPlan] = useState<PlanOverview & { readonly folder: string }>()
  const [edits, setEdits] = useState<Partial<SiteSettings>>({})
  const live = useLiveSettings(fixedName)
  const settings = { ...(files.some(({ path }) => path === '_edges') ? noSettings : live), ...edits }
  const [state, setState] = useState('')
  const [problem, setProblem] = useState<ProblemText>('')

  const { isEncrypted, makePublic, skipTrial } = settings
  const choose = (chosen: readonly SiteFile[]): void => {
    setFiles(chosen)
    setPlan(undefined)
    setProblem(chosen.length === 0 ? 'This folder has no files to publish.' : '')
  }
  const check = submitting(async () => {
    setProblem('')
    setPlan(undefined)
    setState('Reading files…')
    try {
      const folder = await sendFiles(files, sent => setState(`Reading files: ${sent} of ${files.length}`))
      setState('Comparing with the live version…')
      const request = { name, folder, isEncrypted, makePublic, edgeRules: edgeRules(settings) }
      setPlan({ ...(await runAction<PlanOverview>('plan', request)), folder })
    } catch (error) {
      setProblem(error as Error)
    }
    setState('')
  })
  return (
    <div class="stack">
      {/* A change during the upload would not be part of the plan that follows. */}
      <form class="stack" inert={state !== ''} onSubmit={check}>
        {fixedName === undefined && (
          <label>
            Name of the site
            <span class="suffixed">
              <input
                name="site"
                value={name}
                required
                autocomplete="off"
                autocapitalize="off"
                onInput={event => {
                  setName(event.currentTarget.value)
                  setPlan(undefined)
                }}
              />
              .{suffix}
            </span>
          </label>
        )}
        <FolderInput files={files} choose={choose} />
        <label>
          Message (optional, and public)
          <input
            value={message}
            maxLength={messageLengthMax}
            autocomplete="off"
            onInput={event => setMessage(event.currentTarget.value)}
          />
        </label>
        <SettingsForm
          settings={settings}
          change={changed => {
            setEdits({ ...edits, ...changed })
            setPlan(undefined)
          }}
        />
        <button type="submit" class={plan ? '' : 'main'} disabled={files.length === 0 || state !== ''}>
          {isPrivate ? 'Show changes' : 'Show changes and cost'}
        </button>
      </form>
      {state && <Loading text={state} />}
      <Problem text={problem} />
      {plan && (
        <Plan
          plan={plan}
          isNewSite={fixedName === undefined}
          fields={{ name: plan.name, folder: plan.folder, isEncrypted, makePublic, skipTrial, message }}
        />
      )}
      {plan && files.some(({ path }) => /^migrations\/.+\.sql$/.test(path)) && (
        <p class="notice">
          Publishing runs no migrations. Apply them under{' '}
          <a href={`#sites/${plan.name}/databases`}>Databases</a>.
        </p>
      )}
    </div>
  )
}

interface FolderInputProps {
  readonly files: readonly SiteFile[]
  readonly choose: (files: readonly SiteFile[]) => void
}

function FolderInput({ files, choose }: FolderInputProps) {
  const bytes = files.reduce((sum, { file }) => sum + file.size, 0)
  return (
    <DropZone
      drop={async data => choose(await droppedFiles(data))}
      choose={list => choose(chosenFiles(list))}
      input={{ name: 'folder', webkitdirectory: true }}
    >
      {files.length === 0
        ? 'Drop the folder of your site here, or'
        : `${countText(files.length, 'file')}, ${sizeText(bytes)}. Drop another folder, or`}
      <span class="link">choose a folder</span>
    </DropZone>
  )
}

const owners = {
  free: 'The name is available. Publishing registers it for you.',
  yours: 'You may publish under this name.',
  taken: 'This name belongs to somebody else. Choose another one.',
  unknown: '',
} as const

interface PlanProps {
  readonly plan: PlanOverview
  readonly isNewSite: boolean
  /** Input for the action. */
  readonly fields: object
}

interface Published {
  readonly urls?: readonly string[]
  readonly url?: string
}

/** Returns what the publisher must confirm, because the form does not suggest it. */
function surpriseOf({ plan, isNewSite }: PlanProps): string | undefined {
  if (isNewSite && plan.ownership === 'yours')
    return `${plan.name} exists already. Replace its live version, and use its secrets and stored data.`
  if (plan.changes.some(({ path, change }) => path === '_edges' && change !== 'added'))
    return 'The live version has other limits on its edges: see "More settings". Replace those limits.'
  return undefined
}

const linesShown = 200

const shortened = (lines: readonly string[]): readonly string[] =>
  lines.length > linesShown ? [...lines.slice(0, linesShown), `and ${lines.length - linesShown} more`] : lines

function Plan(props: PlanProps) {
  const { plan, fields } = props
  const surprise = surpriseOf(props)
  const [isConfirmed, setConfirmed] = useState(surprise === undefined)
  const onChange = useOnChange()
  const action = useAction()
  const { question } = action
  const [published, setPublished] = useState<Published>()
  const [comparedWith, setComparedWith] = useState(plan.comparedWith)
  const run = async (kind: 'publish' | 'preview'): Promise<void> => {
    setPublished(undefined)
    const shownCost = { rentWei: plan.rentWei, gasWei: plan.gasWei }
    const result = await action.run<Published>(kind, { ...fields, shownCost, comparedWith })
    // A preview registers a free name.
    if (result) setComparedWith(comparedWith ?? '0x')
    setPublished(result)
    onChange()
  }
  const url = published?.url ?? published?.urls?.[0]
  const steps = <ActionSteps action={action} />
  const outcome = url && (
    <div class="notice done banner" role="status">
      <p>
        {published?.urls ? 'The site is live:' : 'The preview is at'} <SiteLink url={url} />
      </p>
      <a class="button" href={`#sites/${plan.name}${published?.urls ? '' : '/versions'}`}>
        Go to {plan.name}
      </a>
    </div>
  )
  if (published?.urls)
    return (
      <>
        {steps}
        {outcome}
      </>
    )
  const notes = [
    ...plan.skipped.map(path => `not published: ${path}`),
    ...plan.foldersWithoutIndex.map(path => `not found without an index.html: ${path}`),
  ]
  const isFree = BigInt(plan.rentWei) + BigInt(plan.gasWei) === 0n
  const costs = [
    ['Name', `${inxtText(plan.rentWei)} INXT`, plan.ownership === 'free' ? 'for a year' : 'it is registered'],
    ['Network fee', `${inxtText(plan.gasWei)} ETH`, 'for gas, about'],
  ] as const
  return (
    <>
      {!published && (
        <p class={plan.ownership === 'taken' ? 'notice problem' : ''}>
          {plan.refusal ? `You cannot publish this site: ${plan.refusal}.` : owners[plan.ownership]}
        </p>
      )}
      <Figures
        rows={[
          ['Size', sizeText(plan.bytes), countText(plan.files, 'file')],
          ['Changes', `${plan.changes.length}`, 'compared with the live version'],
          ...(isFree ? [] : costs),
        ]}
      />
      {plan.changes.length > 0 && (
        <details open={plan.changes.length <= 10}>
          <summary>Files that change</summary>
          <Difference lines={shortened(changeLines(plan.changes))} />
        </details>
      )}
      <Warnings texts={notes.length > 0 ? [shortened(notes).join('\n')] : []} />
      <Warnings texts={plan.ruleNotes} />
      {surprise && (
        <label class="check">
          <input
            type="checkbox"
            name="confirmed"
            onChange={event => setConfirmed(event.currentTarget.checked)}
          />{' '}
          {surprise}
        </label>
      )}
      {plan.ownership !== 'taken' && (
        <p class="buttons">
          <button
            type="button"
            class="main"
            disabled={action.isRunning || !isConfirmed}
            onClick={() => run('publish')}
          >
            Publish
          </button>
          <button
            type="button"
            disabled={action.isRunning || (props.isNewSite && !isConfirmed)}
            onClick={() => run('preview')}
          >
            Publish as preview
          </button>
        </p>
      )}
      {steps}
      {question && (
        <p class="buttons">
          <button type="button" onClick={() => question.answer(false)}>
            Cancel
          </button>
          <YesButton question={question} />
        </p>
      )}
      {outcome}
    </>
  )
}
