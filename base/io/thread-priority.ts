// Lowers the priority of background threads, so that the threads that answer clients come first.

import { readdirSync, readFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'

const nicenessMax = 19

/**
 * Adds to the niceness of the calling thread. A fixed value would fail in a program that was started with a higher one,
 * because only root may lower a niceness. Outside Linux it would affect the whole process, so nothing happens there.
 */
export function lowerThreadPriority(niceness: number): void {
  if (process.platform === 'linux') setPriority(Math.min(nicenessMax, getPriority() + niceness))
}

/** V8's four threads for garbage collection and compilation would take most of a core from the thread that answers. */
export function lowerEnginePriority(niceness: number): void {
  try {
    for (const thread of readdirSync('/proc/self/task'))
      if (readFileSync(`/proc/self/task/${thread}/comm`, 'utf8') === 'V8Worker\n')
        setPriority(Number(thread), Math.min(nicenessMax, getPriority() + niceness))
  } catch {
    // Only Linux lists threads there, and a thread may end meanwhile.
  }
}
