// Chooses the largest number of HTTP workers, and the memory in which each of them keeps the paths of files.

import { availableParallelism, totalmem } from 'node:os'
import type { Settings } from '../../config/all-settings.ts'
import { filesBytesDefault } from '../../edge/sites/site-versions.ts'

/** The main thread does up to 5 % of each worker's work, so more workers could overload it. */
const threadsMax = 16
/** A container may see many cores and have little memory. */
const bytesPerThread = 512 * 1024 * 1024

/** Enough for 100,000 files. A larger heap would lengthen the pauses of garbage collection. */
const pathBytesMax = 256 * 1024 * 1024

const thisMachine = () => ({
  cores: availableParallelism(),
  platform: process.platform as string,
  memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
})

/** The main thread, DNS and the processes of functions need cores too. */
export function workerCount(
  { 'http.workers': wanted }: Pick<Settings, 'http.workers'>,
  { cores, platform, memoryBytes } = thisMachine(),
): number {
  if (wanted > 0) return wanted
  // Elsewhere, threads cannot share a port.
  if (cores < 4 || platform !== 'linux') return 1
  return Math.max(1, Math.min(threadsMax, cores - 1, Math.floor(memoryBytes / bytesPerThread)))
}

/** The workers share 1/64 of the machine's memory. */
export function pathBytesPerWorker(workers: number, { memoryBytes } = thisMachine()): number {
  return Math.max(filesBytesDefault, Math.min(pathBytesMax, memoryBytes / 64 / workers))
}
