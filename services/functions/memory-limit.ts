// The memory limit of a function's process. The operator limits what the code of a site may use; the runtime needs some
// memory beside that.

import { Fault } from '../../base/fault.ts'

export interface MemoryLimits {
  readonly memoryBytesMax: number
  /** The runtime needs this much memory in addition. */
  readonly runtimeBytes: number
}

/** Returns a fault if a process of the site `label` uses more than its limit. */
export function exceededMemory(label: string, usedBytes: number, limits: MemoryLimits): Fault | undefined {
  return usedBytes > limits.memoryBytesMax + limits.runtimeBytes ? outOfMemory(label, limits) : undefined
}

/** Returns a fault if `text`, the last error of a process, says that V8's heap was full. */
export function endedForMemory(label: string, text: string, limits: MemoryLimits): Fault | undefined {
  return /heap/i.test(text) ? outOfMemory(label, limits) : undefined
}

function outOfMemory(label: string, { memoryBytesMax }: MemoryLimits): Fault {
  const mb = Math.round(memoryBytesMax / 1024 ** 2)
  return new Fault('function/limited', `${label} used more memory than its limit of ${mb} MB`)
}
