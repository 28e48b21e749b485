// The priority of a process compared with that of this one.
//
// Linux usually divides the CPU time among sessions first, and each sandbox has a session of its own. Then the
// niceness of a process changes nothing, but that of its session does (man 7 sched, "The autogroup feature").

import { readFileSync, writeFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'

const nicenessMax = 19

/** `niceness` is added to that of this process. Does nothing if the process has ended, or where only root may do it. */
export function setRelativePriority(pid: number, niceness: number): void {
  const from = (own: number): number => Math.min(nicenessMax, own + niceness)
  try {
    setPriority(pid, from(getPriority()))
    const session = /nice (-?\d+)/.exec(readFileSync('/proc/self/autogroup', 'latin1'))?.[1]
    if (session !== undefined) writeFileSync(`/proc/${pid}/autogroup`, `${from(Number(session))}`)
  } catch {
    // Functions then share the CPU with the edge as all other processes do.
  }
}
