// Repeats a request while a page is open, and returns the last answer.

import { useEffect, useState } from 'preact/hooks'
import { ask } from './api.ts'
import { afterFailure, type ShownAnswer } from './shown-answer.ts'
import { runAction } from './wallet/run-action.ts'

/**
 * Returns undefined while there is no request. `query` is the URL's query string. Changing `round` refetches
 * immediately, after the visitor has changed something.
 */
export function useAnswer<Answer>(
  path: string,
  query: string | undefined,
  round = 0,
  repeatMs = 10_000,
): ShownAnswer<Answer> & { readonly retry: () => void } {
  const [attempt, retry] = useRound()
  const [shown, setShown] = useState<ShownAnswer<Answer>>({ question: '', answer: undefined, problem: '' })
  // Another round repeats the same request.
  useEffect(() => {
    if (query === undefined) return undefined
    let timer = 0
    let isOver = false
    const question = `${path}?${query}`
    const repeat = async (): Promise<void> => {
      try {
        const fields = Object.fromEntries(new URLSearchParams(query))
        const action = /^\/do\/(.+)/.exec(path)?.[1]
        const answer = await (action ? runAction<Answer>(action, fields) : ask<Answer>(path, fields))
        if (!isOver) setShown({ question, answer, problem: '' })
      } catch (error) {
        if (!isOver) setShown(before => afterFailure(before, question, error as Error))
      }
      if (!isOver) timer = window.setTimeout(repeat, repeatMs)
    }
    void repeat()
    return () => {
      isOver = true
      clearTimeout(timer)
    }
  }, [path, query, round, attempt, repeatMs])
  return { ...shown, retry }
}

/** Returns a counter to use as a request dependency, and a function that increments it. */
export function useRound(): [round: number, reload: () => void] {
  const [round, setRound] = useState(0)
  return [round, () => setRound(before => before + 1)]
}
