// Measures the cores, memory and disk that this process may use.

import { statfs } from 'node:fs/promises'
import { availableParallelism, totalmem } from 'node:os'
import { dirname, resolve } from 'node:path'

export interface Machine {
  readonly cores: number
  /** Physical memory, or the limit of the control group if that is lower. */
  readonly memoryBytes: number
  readonly diskBytes: number
  readonly freeDiskBytes: number
}

/** Measures the disk of `folder`, or of its nearest parent if the folder is missing or closed to this user. */
export async function measureMachine(folder: string): Promise<Machine> {
  const path = resolve(folder)
  try {
    const { bavail, blocks, bsize } = await statfs(path)
    return {
      cores: availableParallelism(),
      memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
      diskBytes: blocks * bsize,
      freeDiskBytes: bavail * bsize,
    }
  } catch (error) {
    if (dirname(path) === path) throw error
    return measureMachine(dirname(path))
  }
}
