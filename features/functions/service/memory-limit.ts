// The memory limit of a function's process. Above it, new requests wait, because concurrent requests and garbage
// exceed it for a moment in ordinary use. Only a process far above it is a runaway.

import { Fault } from '../../../base/fault.ts'

export interface MemoryLimits {
  readonly memoryBytesMax: number
  /** Memory of the runtime itself, which does not count. */
  readonly runtimeBytes: number
}

export const runawayFactor = 4

/** Returns the use of a process as a multiple of its limit. */
export function memoryLoad(usedBytes: number, limits: MemoryLimits): number {
  return (usedBytes - limits.runtimeBytes) / limits.memoryBytesMax
}

/** Whether `text`, the last error of a process, is V8's report of a full heap. */
export function isHeapError(text: string): boolean {
  return /heap/i.test(text)
}

export function outOfMemory(label: string, { memoryBytesMax }: MemoryLimits): Fault {
  const mb = Math.round(memoryBytesMax / 1024 ** 2)
  return new Fault('function/limited', `${label} used more memory than its limit of ${mb} MB`)
}
