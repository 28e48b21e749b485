// Runs a task for each version that goes live, one site at a time, without waiting for a visitor.

import { isFault } from '../../../base/fault.ts'
import type { Clock } from '../../../base/io/clock.ts'
import type { FunctionVersion } from '../../../edge/dependencies.ts'

export interface PublicationOptions {
  readonly clock: Clock
  readonly rootOf: (label: string) => string | undefined
  /** Whether this edge is one of the few that run the task for a site. */
  readonly isResponsible: (label: string) => boolean
  /** Repeated after any Fault except config/invalid. */
  readonly task: (version: FunctionVersion) => Promise<void>
  readonly onBug: (error: unknown) => void
}

/** Allows for retries, because this edge may not yet know the two edges that just received the site. */
const attemptsMax = 4
const pauseMs = 5000

/** Returns the function to call with the names that changed on chain. */
export function followPublications(options: PublicationOptions): (labels: Iterable<string>) => void {
  const { clock, rootOf, isResponsible, task, onBug } = options
  /** Counts the attempts so far, by label. */
  const waiting = new Map<string, number>()
  let isRunning = false
  const run = async (): Promise<void> => {
    for (const [label, attempts] of waiting) {
      waiting.delete(label)
      const root = rootOf(label)
      if (root === undefined || !isResponsible(label)) continue
      try {
        await task({ label, root })
      } catch (error) {
        const isLate = error instanceof DOMException && error.name === 'TimeoutError'
        if (!isFault(error) && !isLate) onBug(error)
        else if (!isFault(error, 'config/invalid') && attempts + 1 < attemptsMax)
          clock.after(pauseMs, () => add([label], attempts + 1))
      }
    }
  }
  const add = (labels: Iterable<string>, attempts = 0): void => {
    for (const label of labels) waiting.set(label, attempts)
    if (isRunning || waiting.size === 0) return
    isRunning = true
    void run().finally(() => {
      isRunning = false
      add([])
    })
  }
  return add
}
