// Reads something by an operation, and shows its result or the reason why there is none.
//
// A wallet in the browser asks its owner about each signature. So an operation that signs waits for a click there, and
// its result is kept until the page is loaded again.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { InputOf, NameOfKind, ResultOf } from '../../server/operations/all-operations.ts'
import { Card, type CardProps } from '../controls/layout.tsx'
import { OnChange } from '../controls/on-change.tsx'
import { Empty, Loading, Problem, Warnings } from '../controls/states.tsx'
import { useRound } from '../use-polling.tsx'
import { useRefresh } from '../use-refresh.tsx'
import { type ActionError, hasBrowserWallet, useVisitor } from './visitor.tsx'

export interface Reading<Result> {
  readonly result: Result | undefined
  readonly error: ActionError | undefined
  readonly warnings: readonly string[]
  /** True while the operation waits for the visitor's consent to sign. */
  readonly isLocked: boolean
  readonly reload: () => void
}

interface Outcome {
  readonly key: string
  readonly result?: unknown
  readonly error?: ActionError
  readonly warnings: readonly string[]
  readonly hasAskedWallet: boolean
}

const results = new Map<string, unknown>()

interface ReadOptions {
  readonly signs?: boolean
  /** Whether to cache the result. Not for one that a form edits, because the form would start with stale data. */
  readonly isKept?: boolean
  /** Pause before the operation runs again, as for `useRefresh`. If that fails, the last result stays. */
  readonly repeatMs?: number
}

/** Without an input, nothing is read. */
export function useOperation<Name extends NameOfKind<'reading'>>(
  name: Name,
  input: InputOf<Name> | undefined,
  { signs = false, isKept = true, repeatMs }: ReadOptions = {},
): Reading<ResultOf<Name>> {
  const request = input && { name, input }
  const { act, visitor } = useVisitor()
  const key = `${visitor?.address} ${JSON.stringify(request)}`
  const [round, reload] = useRound()
  const [outcome, setOutcome] = useState<Outcome>()
  const isWanted = !(signs && hasBrowserWallet()) || round > 0
  const own = outcome?.key === key ? outcome : undefined
  const result = (own === undefined ? results.get(key) : own.result) as ResultOf<Name> | undefined
  const read = (signal: AbortSignal): Promise<() => void> => {
    const run = { key, warnings: [] as string[], hasAskedWallet: false }
    const onWarning = (text: string): void => void run.warnings.push(text)
    const onWallet = (): void => void (run.hasAskedWallet = true)
    return act('operation', request!, { signal, onWarning, onWallet }).then(
      result => () => {
        if (isKept) results.set(key, result)
        setOutcome({ ...run, result })
      },
      error => () => setOutcome(last => ({ ...(last?.key === key && last), ...run, error })),
    )
  }
  const refresh = {
    read,
    hasAnswer: result !== undefined,
    repeatMs: own?.hasAskedWallet ? Infinity : repeatMs,
  }
  useRefresh(request && isWanted ? refresh : undefined, [key, round])
  return {
    result,
    error: own?.error,
    warnings: own?.warnings ?? [],
    isLocked: request !== undefined && !isWanted && result === undefined,
    reload,
  }
}

export function Locked({ what, unlock }: { readonly what: string; readonly unlock: () => void }) {
  return (
    <Empty title={`Only you can see the ${what}`}>
      <p>Your wallet signs the request. This costs nothing.</p>
      <button type="button" class="main" onClick={unlock}>
        Show the {what}
      </button>
    </Empty>
  )
}

interface ReadProps<Result> {
  readonly of: Reading<Result>
  /** Name of the result, in lower case. */
  readonly what: string
  readonly children: (result: Result) => ComponentChildren
}

export function Read<Result>({
  of: { result, error, warnings, isLocked, reload },
  what,
  children,
}: ReadProps<Result>) {
  if (isLocked) return <Locked what={what} unlock={reload} />
  if (result === undefined)
    return error ? <Problem text={error} retry={reload} /> : <Loading text={`Reading the ${what}…`} />
  return (
    <>
      <Problem text={error} retry={reload} />
      <Warnings texts={warnings} />
      {children(result)}
    </>
  )
}

/** The operation runs again after a button in the card has changed something. */
export function ReadCard<Result>({
  of,
  what,
  children,
  ...card
}: ReadProps<Result> & Omit<CardProps, 'children'>) {
  return (
    <OnChange reload={of.reload}>
      <Card class="wide" {...card}>
        <Read of={of} what={what}>
          {children}
        </Read>
      </Card>
    </OnChange>
  )
}
