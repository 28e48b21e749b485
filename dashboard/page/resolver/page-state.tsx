// What all parts of the resolver's page share: its status, and the requests that change something.

import { createContext } from 'preact'
import { useContext, useState } from 'preact/hooks'
import type { ResolverStatus } from '../../../local-resolver/api/status.ts'
import { send } from '../api.ts'
import { useRound } from '../use-polling.tsx'

interface PageState {
  readonly status: ResolverStatus
  /** Counter incremented by each change, which triggers a refetch of everything. */
  readonly round: number
  readonly refresh: () => void
}

export const PageContext = createContext<PageState | undefined>(undefined)

export function usePage(): PageState {
  return useContext(PageContext)!
}

export interface Change {
  readonly isRunning: boolean
  readonly problem: string
  /** Resolves with undefined if the request failed. */
  readonly run: <Answer>(path: string, fields?: object) => Promise<Answer | undefined>
}

export function useChange(): Change {
  const { refresh } = usePage()
  const [isRunning, setRunning] = useState(false)
  const [problem, setProblem] = useState('')
  const run = async <Answer,>(path: string, fields?: object): Promise<Answer | undefined> => {
    setRunning(true)
    setProblem('')
    try {
      return await send<Answer>(path, fields)
    } catch (error) {
      setProblem((error as Error).message)
      return undefined
    } finally {
      setRunning(false)
      refresh()
    }
  }
  return { isRunning, problem, run }
}

const drafts = new Map<string, unknown>()

/** As `useState`, for unsaved input, which outlasts a change of tab and the end of a session. */
export function useDraft<Draft>(key: string) {
  const [, redraw] = useRound()
  const set = (draft: Draft | undefined): void => {
    drafts.set(key, draft)
    redraw()
  }
  return [drafts.get(key) as Draft | undefined, set] as const
}

/** Returns a handler that gets the texts of the form's fields by their names. */
export function onForm(submit: (field: (name: string) => string, form: HTMLFormElement) => unknown) {
  return (event: Event): void => {
    event.preventDefault()
    const form = event.currentTarget as HTMLFormElement
    const data = new FormData(form)
    void submit(name => `${data.get(name) ?? ''}`, form)
  }
}

export const linesIn = (text: string): string[] => text.split(/\r?\n/).flatMap(line => line.trim() || [])
export const hostText = (name: string): string => name.replace(/(?<=.)\.$/, '')
export const numberText = (count: number): string => count.toLocaleString('en')
