// What each long suite did the last time on this machine. A file for each lets several runs write at once.

import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { testCache } from '../tools.ts'

export interface LastResult {
  /** The commit on which the suite passed. Absent if it failed, or if a run selected it and did not finish it. */
  readonly passedOn?: string | undefined
  /** Duration of the last run that passed. */
  readonly tookS?: number
}

export const resultsFolder = join(testCache, 'long')

export function lastResult(name: string): LastResult {
  const file = join(resultsFolder, `${name}.json`)
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {}
}

export function remember(name: string, change: LastResult): void {
  const file = join(resultsFolder, `${name}.json`)
  mkdirSync(resultsFolder, { recursive: true })
  writeFileSync(`${file}.new`, JSON.stringify({ ...lastResult(name), ...change }))
  renameSync(`${file}.new`, file)
}
