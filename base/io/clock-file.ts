// Keeps the history of the clock in a data folder, so that a jump is also noticed and remembered across a restart.

import { join } from 'node:path'
import * as v from 'valibot'
import { savedClockHistory } from '../clock-history.ts'
import { startInterval } from './interval.ts'
import type { Log } from './log.ts'
import { realClockHistory as history, shareClockHistory } from './real-clock-history.ts'
import { openStateFile } from './state-file.ts'

const checkMs = 1000

/** Call it before anything is deleted by age, and before threads start. */
export async function openClockFile(folder: string, log: Log): Promise<AsyncDisposable> {
  const parse = (json: unknown) => (v.is(savedClockHistory, json) ? [json] : undefined)
  const text = (): string => JSON.stringify(history.saved())
  const file = await openStateFile(join(folder, 'clock.json'), { parse, text }, log)
  if (file.restored[0] !== undefined) history.restore(file.restored[0])
  let savedCount: number | undefined
  const check = async (): Promise<void> => {
    shareClockHistory()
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
