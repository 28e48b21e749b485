// The state of an action with the visitor's wallet: its steps, questions and warnings, and the error that ended it.

import { useEffect, useRef, useState } from 'preact/hooks'
import type { ProgressEvent } from '../../../client/operations/progress.ts'
import type { Question } from '../../../client/operations/question.ts'
import type { InputOf, OperationName, ResultOf } from '../../server/operations/all-operations.ts'
import type { ActionError } from '../api.ts'
import { Message, Problem, Warnings } from '../controls/states.tsx'
import { type OpenQuestion, QuestionView } from './question.tsx'
import { hasBrowserWallet, useVisitor } from './visitor.tsx'

export type ActionState = ReturnType<typeof useAction>

/** Runs an operation. Resolves with undefined if it failed. */
export type Perform = <Name extends OperationName>(
  name: Name,
  input: InputOf<Name>,
) => Promise<ResultOf<Name> | undefined>

export function useAction() {
  const { act, refresh } = useVisitor()
  const [isRunning, setRunning] = useState(false)
  const [steps, setSteps] = useState<readonly ProgressEvent[]>([])
  const [warnings, setWarnings] = useState<readonly string[]>([])
  const [question, setQuestion] = useState<OpenQuestion>()
  const [error, setError] = useState<ActionError>()
  const warned = useRef<string[]>([])
  const open = useRef<OpenQuestion>(undefined)
  // A question that nobody sees any more is answered with no. Anything that was confirmed goes on.
  useEffect(() => {
    return () => open.current?.answer(false)
  }, [])
  const ask = (asked: Question): Promise<boolean> =>
    new Promise(resolve => {
      const answer = (isYes: boolean): void => {
        setQuestion((open.current = undefined))
        resolve(isYes)
      }
      // Answering acknowledges the warnings so far.
      setWarnings([])
      setQuestion((open.current = { asked, warnings: warned.current.splice(0), answer }))
    })
  const onWarning = (text: string): void => {
    warned.current.push(text)
    setWarnings([...warned.current])
  }
  /** Resolves with undefined if the action failed. */
  const run = async <Result,>(name: string, fields: object): Promise<Result | undefined> => {
    warned.current = []
    setRunning(true)
    setSteps([])
    setWarnings([])
    setError(undefined)
    try {
      return await act<Result>(name, fields, {
        ask,
        onProgress: event => setSteps(before => [...before.filter(({ step }) => step !== event.step), event]),
        onWarning,
      })
    } catch (thrown) {
      setError(thrown as ActionError)
      return undefined
    } finally {
      setRunning(false)
      refresh()
    }
  }
  const perform: Perform = (name, input) => run('operation', { name, input })
  /** Whether the last action issued a warning. Updated synchronously, unlike `warnings`. */
  const hasWarned = (): boolean => warned.current.length > 0
  return { isRunning, steps, warnings, question, error, run, perform, hasWarned }
}

const marks = { running: '', done: '✓', failed: '✕' } as const

export function ActionSteps({ action }: { readonly action: ActionState }) {
  const { isRunning, steps, warnings, question, error } = action
  // A title describes the result, which a failed step has not had.
  const ordered = steps.filter(({ state }) => !(error && state === 'failed')).sort((a, b) => a.step - b.step)
  const isWaiting = isRunning && question === undefined
  return (
    <div class="stack" aria-live="polite">
      {ordered.length > 0 && (
        <ul class="steps">
          {ordered.map(({ step, title, state, share }) => (
            <li key={step} class={state}>
              <span role="img" aria-label={state}>
                {marks[state]}
              </span>{' '}
              <Message text={title} />
              {state === 'running' && share !== undefined && ` (${Math.round(100 * share)} %)`}
            </li>
          ))}
        </ul>
      )}
      {isWaiting && !ordered.some(({ state }) => state === 'running') && <p class="loading">Working…</p>}
      {isWaiting && hasBrowserWallet() && <p class="soft">Confirm the requests of your wallet.</p>}
      <Warnings texts={warnings} />
      {question && <QuestionView question={question} />}
      <Problem text={error} />
    </div>
  )
}
