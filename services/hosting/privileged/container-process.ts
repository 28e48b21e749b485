// Recognises a process that an earlier run of the runtime has started. A process ID alone may be in use again.

import { readFileSync } from 'node:fs'
import { delay } from '../../../base/io/clock.ts'

export interface KnownProcess {
  readonly pid: number
  readonly bootId: string
  /** Counts hundredths of a second since the boot (field 22 of proc_pid_stat(5)). */
  readonly startTicks: number
}

/** Returns undefined if the process has ended. */
export function identify(pid: number): KnownProcess | undefined {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'utf8')
    // The name of the program may contain spaces and brackets.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
    // The main thread of a program may end before its others.
    if (fields[0] === 'Z' && fields[17] === '1') return undefined
    const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
    return { pid, bootId, startTicks: Number(fields[19]) }
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code!)) return undefined
    throw error
  }
}

export function isRunning(known: KnownProcess | undefined): boolean {
  const now = known && identify(known.pid)
  return now !== undefined && now.bootId === known!.bootId && now.startTicks === known!.startTicks
}

export async function kill(known: KnownProcess | undefined): Promise<void> {
  if (isRunning(known)) process.kill(known!.pid, 'SIGKILL')
  for (let tries = 0; tries < 500 && isRunning(known); tries++) await delay(10)
}
