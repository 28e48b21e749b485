// Lowers the priority of a worker thread, so that the threads that answer clients come first.

import { getPriority, setPriority } from 'node:os'

const nicenessMax = 19

/**
 * Adds to the niceness of the calling thread. A fixed value would fail in a program that was started with a higher one,
 * because only root may lower a niceness. Outside Linux it would affect the whole process, so nothing happens there.
 */
export function lowerThreadPriority(niceness: number): void {
  if (process.platform === 'linux') setPriority(Math.min(nicenessMax, getPriority() + niceness))
}
