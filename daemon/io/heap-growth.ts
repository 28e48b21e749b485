// Keeps the memory of an edge small, without flags or variables that an operator must know.

import { setFlagsFromString } from 'node:v8'
import { collectAllGarbage, releaseFreedMemory } from '../../base/io/free-memory.ts'
import { lowerEnginePriority } from '../../base/io/thread-priority.ts'
import { collectWhenIdle } from './idle-collection.ts'
import { limitYoungGeneration, sizeYoungGenerationOfWorkers } from './young-generation.ts'

const mib = 1024 * 1024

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
  // The start has grown the young generation, and V8 sets the limit of the old one only at a collection.
  collectAllGarbage()
  limitYoungGeneration()
  collectWhenIdle(128 * mib)
}
