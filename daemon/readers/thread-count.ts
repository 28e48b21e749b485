// Chooses the number of reader threads.

import { availableParallelism, totalmem } from 'node:os'
import type { Settings } from '../../config/all-settings.ts'

/** With up to 5 % of their work on the main thread, more could wait for it. */
const threadsMax = 16
/** A container may see many cores and have little memory. */
const bytesPerThread = 512 * 1024 * 1024

const thisMachine = () => ({
  cores: availableParallelism(),
  platform: process.platform as string,
  memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
})

/** The main thread, DNS and the processes of functions need cores too. */
export function readerThreadCount(
  { 'http.workers': wanted }: Pick<Settings, 'http.workers'>,
  { cores, platform, memoryBytes } = thisMachine(),
): number {
  if (wanted > 0) return wanted
  // Elsewhere, threads cannot share a port.
  if (cores < 4 || platform !== 'linux') return 1
  return Math.max(1, Math.min(threadsMax, cores - 1, Math.floor(memoryBytes / bytesPerThread)))
}
