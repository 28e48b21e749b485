// Publishes a folder: the visitor chooses it, sees what changes and what it costs, and then publishes it.

import { useState } from 'preact/hooks'
import type { PlanOverview } from '../../client/dashboard/network-overview.ts'
import { send } from '../api.ts'
import { Figures } from '../figure-row.tsx'
import { inxtText } from '../format-amounts.ts'
import { bytesText, countText } from '../format-text.ts'
import { ActionSteps, useAction } from '../wallet/action.tsx'
import { chosenFiles, droppedFiles, type SiteFile, sendFiles } from './site-files.tsx'
import { edgeRules, noSettings, SettingsForm } from './site-settings.tsx'

interface PublishProps {
  readonly onPublished: (name: string) => void
}

export function Publish({ onPublished }: PublishProps) {
  const [name, setName] = useState('')
  const [files, setFiles] = useState<readonly SiteFile[]>([])
  const [plan, setPlan] = useState<PlanOverview>()
  const [settings, setSettings] = useState(noSettings)
  const [state, setState] = useState('')
  const [problem, setProblem] = useState('')

  const { isEncrypted, makePublic } = settings
  const choose = (chosen: readonly SiteFile[]): void => {
    setFiles(chosen)
    setPlan(undefined)
    setProblem(chosen.length === 0 ? 'This folder has no files to publish.' : '')
  }
  const check = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    setProblem('')
    try {
      await sendFiles(files, sent => setState(`Reading files: ${sent} of ${files.length}`))
      setState('Comparing with the live version…')
      setPlan(
        await send<PlanOverview>('/plan', { name, isEncrypted, makePublic, edgeRules: edgeRules(settings) }),
      )
    } catch (error) {
      setProblem((error as Error).message)
    }
    setState('')
  }
  return (
    <>
      <form class="publish" onSubmit={check}>
        <label>
          Name of the site
          <input
            name="site"
            value={name}
            required
            size={18}
            autocomplete="off"
            onInput={event => {
              setName(event.currentTarget.value)
              setPlan(undefined)
            }}
          />
        </label>
        <FolderInput files={files} choose={choose} />
        <SettingsForm
          settings={settings}
          change={changed => {
            setSettings(changed)
            setPlan(undefined)
          }}
        />
        <button type="submit" class={plan ? '' : 'main'} disabled={files.length === 0 || state !== ''}>
          Show changes and cost
        </button>
      </form>
      {state && <p role="status">{state}</p>}
      {problem && (
        <p class="problem" role="alert">
          {problem}
        </p>
      )}
      {plan && (
        <Plan plan={plan} isEncrypted={isEncrypted} makePublic={makePublic} onPublished={onPublished} />
      )}
    </>
  )
}

interface FolderInputProps {
  readonly files: readonly SiteFile[]
  readonly choose: (files: readonly SiteFile[]) => void
}

function FolderInput({ files, choose }: FolderInputProps) {
  const [isOver, setOver] = useState(false)
  const bytes = files.reduce((sum, { file }) => sum + file.size, 0)
  const drop = async (event: DragEvent): Promise<void> => {
    event.preventDefault()
    setOver(false)
    if (event.dataTransfer) choose(await droppedFiles(event.dataTransfer))
  }
  return (
    <label
      class={isOver ? 'folder over' : 'folder'}
      onDragOver={event => {
        event.preventDefault()
        setOver(true)
      }}
      onDragLeave={() => setOver(false)}
      onDrop={drop}
    >
      {files.length === 0
        ? 'Drop the folder of your site here, or'
        : `${countText(files.length, 'file')}, ${bytesText(bytes)}. Drop another folder, or`}
      <span class="button">choose a folder</span>
      <input
        type="file"
        name="folder"
        {...{ webkitdirectory: true }}
        onChange={event => choose(chosenFiles(event.currentTarget.files!))}
      />
    </label>
  )
}

const owners = {
  free: 'The name is free. Publishing registers it for you for a year.',
  yours: 'You may publish under this name.',
  taken: 'This name belongs to somebody else. Choose another one.',
  unknown: '',
} as const

interface PlanProps extends PublishProps {
  readonly plan: PlanOverview
  readonly isEncrypted: boolean
  readonly makePublic: boolean
}

interface Published {
  readonly urls?: readonly string[]
  readonly url?: string
}

function Plan({ plan, isEncrypted, makePublic, onPublished }: PlanProps) {
  const action = useAction()
  const [published, setPublished] = useState<Published>()
  const run = async (kind: 'publish' | 'preview'): Promise<void> => {
    setPublished(undefined)
    const result = await action.run<Published>(kind, { name: plan.name, isEncrypted, makePublic })
    setPublished(result)
    if (result !== undefined) onPublished(plan.name)
  }
  const url = published?.url ?? published?.urls?.[0]
  const steps = <ActionSteps action={action} />
  if (published?.urls && url)
    return (
      <>
        {steps}
        <p class="good" role="status">
          The site is live: <a href={url}>{url}</a>
        </p>
      </>
    )
  const notes = [
    ...plan.skipped.map(path => `not published: ${path}`),
    ...plan.foldersWithoutIndex.map(path => `not found without an index.html: ${path}`),
    ...plan.ruleNotes,
  ]
  const isFree = BigInt(plan.rentWei) + BigInt(plan.gasWei) === 0n
  const costs = [
    ['Name', `${inxtText(plan.rentWei)} INXT`, plan.ownership === 'free' ? 'for a year' : 'it is registered'],
    ['Network fee', `${inxtText(plan.gasWei)} ETH`, 'for gas, about'],
  ] as const
  return (
    <>
      {!published && <p class={plan.ownership === 'taken' ? 'problem' : ''}>{owners[plan.ownership]}</p>}
      <Figures
        rows={[
          ['Size', bytesText(plan.bytes), countText(plan.files, 'file')],
          ['Changes', `${plan.changed}`, 'compared with the live version'],
          ...(isFree ? [] : costs),
        ]}
      />
      {plan.changed > 0 && (
        <details>
          <summary>Files that change</summary>
          <ul class="files">
            {plan.changes.map(({ path, change }) => (
              <li key={path}>
                {change}: <span class="hash">{path}</span>
              </li>
            ))}
          </ul>
        </details>
      )}
      {notes.length > 0 && (
        <ul class="files">
          {notes.map(note => (
            <li key={note}>{note}</li>
          ))}
        </ul>
      )}
      {plan.ownership !== 'taken' && (
        <p class="buttons">
          <button type="button" class="main" disabled={action.isRunning} onClick={() => run('publish')}>
            Publish
          </button>
          <button type="button" disabled={action.isRunning} onClick={() => run('preview')}>
            Publish as preview
          </button>
        </p>
      )}
      {steps}
      {url && (
        <p class="good" role="status">
          The preview is at <a href={url}>{url}</a>
        </p>
      )}
    </>
  )
}
