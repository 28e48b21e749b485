// Recognises a process that an earlier run of the runtime has started. A process ID alone may be in use again.

import { readFileSync } from 'node:fs'
import { chown, readFile, stat } from 'node:fs/promises'
import { poll } from '../../../../base/io/poll.ts'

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

/**
 * Images of web servers log by opening /dev/stdout, which needs the rights to the pipe. Podman makes the pipes as root
 * of the machine, and runc cannot change them from the container's range of users. The program must not have begun.
 */
export async function handOverPipes({ pid }: KnownProcess): Promise<void> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8')
  const idOf = (field: string): number => Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(status)![1])
  for (const path of [0, 1, 2].map(descriptor => `/proc/${pid}/fd/${descriptor}`))
    if ((await stat(path)).isFIFO()) await chown(path, idOf('Uid'), idOf('Gid'))
}

export async function kill(known: KnownProcess | undefined): Promise<void> {
  if (isRunning(known)) process.kill(known!.pid, 'SIGKILL')
  await poll({ withinMs: 5000, pauseMs: 10 }, () => !isRunning(known))
}
