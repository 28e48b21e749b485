// Keeps the history of the clock in a data folder, so that a jump is also noticed and remembered across a restart.

import { join } from 'node:path'
import * as v from 'valibot'
import { ClockHistory, savedClockHistory } from '../clock-history.ts'
import { isFault, withoutFault } from '../fault.ts'
import { realClock } from './clock.ts'
import { startInterval } from './interval.ts'
import type { Log } from './log.ts'
import { realClockHistory as history } from './real-clock-history.ts'
import { checkState, openStateFile } from './state-file.ts'

const checkMs = 1000
/** A folder of this age may be at its first start. */
const newFolderMs = 3_600_000

const fileIn = (folder: string): string => join(folder, 'clock.json')
const parse = (json: unknown) => (v.is(savedClockHistory, json) ? [json] : undefined)

const text = (): string => JSON.stringify(history.saved())

/** Returns the history that another process keeps. */
export async function readClockFile(folder: string): Promise<ClockHistory> {
  const found = await checkState(fileIn(folder), parse).catch(withoutFault)
  const read = new ClockHistory(realClock.now, () => Date.now())
  if (found !== undefined && !isFault(found)) read.restore(found.state[0]!)
  return read
}

/**
 * Call it before anything is deleted by age. A lost file may have known of a jump, so all the time since the folder's
 * `createdAt` then counts as downtime.
 */
export async function openClockFile(
  folder: string,
  log: Log,
  createdAt = Date.now(),
): Promise<AsyncDisposable> {
  const file = await openStateFile(fileIn(folder), { parse, text }, log)
  const date = Date.now()
  const unknown = { at: 0, byMs: date - createdAt, isDowntime: true }
  const jumps = unknown.byMs > newFolderMs ? [unknown] : []
  history.restore(file.restored[0] ?? { version: 1, date, runningMs: 0, jumps })
  let savedCount: number | undefined
  const check = async (): Promise<void> => {
    if (savedCount === history.jumpCount()) return file.touch()
    savedCount = history.jumpCount()
    file.write()
  }
  await check()
  const stop = startInterval(checkMs, check, err => log.error({ err }, 'checking the clock failed'))
  return {
    [Symbol.asyncDispose]() {
      stop()
      return file.close()
    },
  }
}
