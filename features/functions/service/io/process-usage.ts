// CPU time and memory of a process, from /proc.
//
// A busy process is measured ten times a second. Two small reads take microseconds; through the thread pool, it would
// take as much CPU time as a request.

import { readFileSync } from 'node:fs'

export interface ProcessUsage {
  readonly cpuMs: number
  readonly memoryBytes: number
}

/** Linux counts in hundredths of a second for programs, whatever the kernel uses itself (man 5 proc_pid_stat). */
const tickMs = 10

/** Returns undefined if the process has ended. */
export function usageOf(pid: number): ProcessUsage | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
    const status = readFileSync(`/proc/${pid}/status`, 'latin1')
    // The name of the program is in brackets and may contain anything.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    const memoryKb = Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1] ?? 0)
    return { cpuMs: (Number(fields[11]) + Number(fields[12])) * tickMs, memoryBytes: memoryKb * 1024 }
  } catch {
    return undefined
  }
}
