// Measures the cores, memory and disk that this process may use.

import { statfs } from 'node:fs/promises'
import { availableParallelism, totalmem } from 'node:os'
import { dirname, resolve } from 'node:path'
import { getHeapStatistics } from 'node:v8'

export interface Machine {
  readonly cores: number
  /** Physical memory, or the limit of the control group if that is lower. */
  readonly memoryBytes: number
  readonly heapBytes?: number
  readonly diskBytes: number
  readonly freeDiskBytes: number
}

/** `heapBytes` is the limit at which Node.js ends the calling thread. */
export function memoryLimits(): { readonly memoryBytes: number; readonly heapBytes: number } {
  return {
    memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
    heapBytes: getHeapStatistics().heap_size_limit,
  }
}

/** Measures the disk of `folder`, or of its nearest parent if the folder is missing or closed to this user. */
export async function measureMachine(folder: string): Promise<Machine> {
  const path = resolve(folder)
  try {
    const { bavail, blocks, bsize } = await statfs(path)
    return {
      cores: availableParallelism(),
      ...memoryLimits(),
      diskBytes: blocks * bsize,
      freeDiskBytes: bavail * bsize,
    }
  } catch (error) {
    if (dirname(path) === path) throw error
    return measureMachine(dirname(path))
  }
}
