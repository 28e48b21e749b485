// Keeps the memory of an edge small, without flags or variables that an operator must know.

import { setFlagsFromString } from 'node:v8'
import { loadAddOn } from '../../base/io/native-addon.ts'
import { lowerEnginePriority } from '../../base/io/thread-priority.ts'
import { collectWhenIdle } from './idle-collection.ts'
import { limitYoungGeneration, sizeYoungGenerationOfWorkers } from './young-generation.ts'

/** The add-on of native/memory.cc. */
interface NativeMemory {
  setThresholds(mmapBytes: number, trimBytes: number): void
  trim(): void
}

const mib = 1024 * 1024
const trimIntervalMs = 10_000

/** Call it before any worker starts. */
export function prepareHeap(): void {
  lowerEnginePriority(5)
  // A short pause must not wait for a thread of lower priority.
  setFlagsFromString('--no-parallel-scavenge')
  sizeYoungGenerationOfWorkers()
  releaseFreedMemory()
}

/** Call it when the start is over. Once these flags are set, V8 rejects all cached code, including that of Node.js. */
export function limitHeapGrowth(): void {
  // V8 would let the old generation grow to four times its live size.
  setFlagsFromString('--heap-growing-percent=50')
  limitYoungGeneration()
  collectWhenIdle(128 * mib)
}

/** After one large buffer, glibc would keep up to 64 MiB at the end of each arena, and all free pages within it. */
function releaseFreedMemory(): void {
  const native = loadAddOn<NativeMemory>('memory')
  if (native === undefined) return
  // Blocks stay below both thresholds, so that their memory is reused without page faults.
  native.setThresholds(4 * mib, 16 * mib)
  setInterval(native.trim, trimIntervalMs).unref()
}
