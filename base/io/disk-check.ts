// Finds out whether a disk works by writing and flushing a file (docs/design/operation.md).

import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../fault.ts'
import { type Clock, realClock } from './clock.ts'
import { describeWriteError, temporaryFileFor } from './file.ts'
import { startInterval } from './interval.ts'

const pauseMs = { healthy: 10_000, failing: 2000 }
/** Far above the flush of a busy disk, and short enough for a notification within a minute. */
const hangSeconds = 25
/** Errors of the process, which say nothing about the disk. */
const unrelatedCodes = ['EMFILE', 'ENFILE', 'ENOMEM']

/** Returns why a new file cannot be written. The message names no path, because functions may see it. */
export async function tryWrite(folder: string): Promise<Fault | undefined> {
  const file = temporaryFileFor(join(folder, 'disk-check'))
  try {
    // Some file systems store a smaller file in its inode.
    await writeFile(file, Buffer.alloc(4096, 1), { flag: 'wx', flush: true })
    return undefined
  } catch (cause) {
    if (unrelatedCodes.includes(Object(cause).code)) return undefined
    const { code, reason, hint } = describeWriteError(cause)
    return new Fault(code, reason, { cause, hint })
  } finally {
    await rm(file, { force: true }).catch(() => {})
  }
}

/** Reports the result of each `write`, and one that hangs. Returns a function that stops the checks. */
export function watchDisk(
  write: () => Promise<Fault | undefined>,
  report: (fault: Fault | undefined) => void,
  clock: Pick<Clock, 'after'> = realClock,
): () => void {
  let nextMs = 0
  const check = async (): Promise<void> => {
    // One long timer would blame the disk for the time that the process was suspended.
    let seconds = 0
    const count = async (): Promise<void> => {
      if (++seconds === hangSeconds) report(hanging())
    }
    const fault = await write().finally(startInterval(1000, count, () => {}, clock))
    nextMs = fault === undefined ? pauseMs.healthy : pauseMs.failing
    report(fault)
  }
  return startInterval(
    () => nextMs,
    check,
    () => {},
    clock,
  )
}

const hanging = (): Fault =>
  new Fault('state/unwritten', `a write has not finished within ${hangSeconds} s`, {
    hint: 'Read the kernel log (`dmesg`), and check the load and the connection of the disk.',
  })
