// The state of an action with the visitor's wallet: its steps, and the error that ended it.

import { useState } from 'preact/hooks'
import type { ProgressEvent } from '../../client/progress.ts'
import { hasBrowserWallet, useVisitor } from './visitor.tsx'

export interface ActionState {
  readonly isRunning: boolean
  readonly steps: readonly ProgressEvent[]
  readonly problem: string
  /** Resolves with undefined if the action failed. */
  readonly run: <Result>(name: string, fields: object) => Promise<Result | undefined>
}

export function useAction(): ActionState {
  const { act } = useVisitor()
  const [isRunning, setRunning] = useState(false)
  const [steps, setSteps] = useState<readonly ProgressEvent[]>([])
  const [problem, setProblem] = useState('')
  const run: ActionState['run'] = async (name, fields) => {
    setRunning(true)
    setSteps([])
    setProblem('')
    try {
      return await act(name, fields, event =>
        setSteps(before => [...before.filter(({ step }) => step !== event.step), event]),
      )
    } catch (error) {
      setProblem((error as Error).message)
      return undefined
    } finally {
      setRunning(false)
    }
  }
  return { isRunning, steps, problem, run }
}

const marks = { running: '…', done: '✓', failed: '✗' } as const

export function ActionSteps({ action: { isRunning, steps, problem } }: { readonly action: ActionState }) {
  const ordered = [...steps].sort((a, b) => a.step - b.step)
  return (
    <div aria-live="polite">
      {isRunning && hasBrowserWallet() && <p class="soft">Confirm the requests of your wallet.</p>}
      <ul class="steps">
        {ordered.map(({ step, title, state, share }) => (
          <li key={step} class={state}>
            <span role="img" aria-label={state}>
              {marks[state]}
            </span>{' '}
            {title}
            {state === 'running' && share !== undefined && ` (${Math.round(100 * share)} %)`}
          </li>
        ))}
      </ul>
      {problem && (
        <p class="problem" role="alert">
          {problem}
        </p>
      )}
    </div>
  )
}
