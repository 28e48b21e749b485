// Finds the schedules of sites when these are published, so that they begin without a visitor.
//
// The edges that would keep the schedules of a site read its options, one site at a time. An edge that finds some
// registers them at all of these edges.

import { fromUtf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import type { SiteFiles } from '../site-files.ts'
import { optionsBytesMax, parseOptions } from './options-file.ts'
import type { ScheduleStore } from './schedule-store.ts'

export interface PublishedOptions {
  readonly clock: Clock
  readonly files: SiteFiles
  readonly rootOf: (label: string) => string | undefined
  readonly schedules: Pick<ScheduleStore, 'keeps' | 'register'>
  readonly onBug: (error: unknown) => void
}

const readMs = 10_000
/** Allows for retries, because this edge may not yet know the two edges that just received the site. */
const attemptsMax = 4
const pauseMs = 5000

/** Returns the function to call with the names that changed on chain. */
export function followPublications(options: PublishedOptions): (labels: Iterable<string>) => void {
  const { clock, rootOf, schedules, onBug } = options
  /** Counts the attempts so far, by label. */
  const waiting = new Map<string, number>()
  let isRunning = false
  const run = async (): Promise<void> => {
    for (const [label, attempts] of waiting) {
      waiting.delete(label)
      const root = rootOf(label)
      if (root === undefined || !schedules.keeps(label)) continue
      try {
        if (await hasSchedule(options.files, root)) await schedules.register(label)
      } catch (error) {
        if (!isFault(error)) onBug(error)
        else if (error.code !== 'config/invalid' && attempts + 1 < attemptsMax)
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

/** Faults: config/invalid, and those of `files`. */
async function hasSchedule(files: SiteFiles, root: string): Promise<boolean> {
  const limits = { bytesMax: optionsBytesMax, filesMax: 1 }
  const found = await files.read(root, optionsFile, limits, AbortSignal.timeout(readMs))
  const bytes = found.get(optionsFile)
  return bytes !== undefined && parseOptions(fromUtf8(bytes) ?? '').crons.length > 0
}
