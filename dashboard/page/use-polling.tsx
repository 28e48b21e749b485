// Repeats a request while a page is open, and returns the last answer.

import { useState } from 'preact/hooks'
import { ask } from './api.ts'
import { afterFailure, type ShownAnswer } from './shown-answer.ts'
import { useRefresh } from './use-refresh.tsx'
import { runAction } from './wallet/run-action.ts'

/**
 * Returns undefined while there is no request. `query` is the URL's query string. Changing `round` refetches
 * immediately, after the visitor has changed something.
 */
export function useAnswer<Answer>(
  path: string,
  query: string | undefined,
  round = 0,
  repeatMs?: number,
): ShownAnswer<Answer> & { readonly retry: () => void } {
  const [attempt, retry] = useRound()
  const [shown, setShown] = useState<ShownAnswer<Answer>>({ question: '', answer: undefined, problem: '' })
  const question = `${path}?${query}`
  const read = (): Promise<() => void> => {
    const fields = Object.fromEntries(new URLSearchParams(query))
    const action = /^\/do\/(.+)/.exec(path)?.[1]
    return (action ? runAction<Answer>(action, fields) : ask<Answer>(path, fields)).then(
      answer => () => setShown({ question, answer, problem: '' }),
      error => () => setShown(before => afterFailure(before, question, error as Error)),
    )
  }
  const hasAnswer = shown.question === question && shown.answer !== undefined
  useRefresh(query === undefined ? undefined : { read, hasAnswer, repeatMs }, [
    question,
    round,
    attempt,
    repeatMs,
  ])
  return { ...shown, retry }
}

/** Returns a counter to use as a request dependency, and a function that increments it. */
export function useRound(): [round: number, reload: () => void] {
  const [round, setRound] = useState(0)
  return [round, () => setRound(before => before + 1)]
}
