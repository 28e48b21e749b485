// Keeps the memory of an edge small, without flags or variables that an operator must know.
//
// V8 would grow the young generation of the main thread to 64 MiB even under a light load (young-generation.ts).

import { setFlagsFromString } from 'node:v8'
import { collectAllGarbage, releaseFreedMemory } from '../../base/io/free-memory.ts'
import { lowerEnginePriority } from '../../base/io/thread-priority.ts'
import { collectWhenIdle } from './idle-collection.ts'
import { fitYoungGenerationToLoad } from './young-generation.ts'

const mib = 1024 * 1024

/** A size among the options of Node.js takes precedence. */
const isYoungSizeGiven = /semi.space.size/.test(`${process.execArgv} ${process.env['NODE_OPTIONS']}`)

/** Call it before any worker starts. */
export function prepareHeap(): void {
  lowerEnginePriority(5)
  // A short pause must not wait for a thread of lower priority.
  setFlagsFromString('--no-parallel-scavenge')
  // The growth factor applies to all threads, so workers start at their final size, or at a lower limit of their own.
  if (!isYoungSizeGiven) setFlagsFromString('--min-semi-space-size=8')
  releaseFreedMemory()
}

/** Call it when the start is over. Once these flags are set, V8 rejects all cached code, including that of Node.js. */
export function limitHeapGrowth(lookMs?: number): void {
  // V8 would let the old generation grow to four times its live size.
  setFlagsFromString('--heap-growing-percent=50')
  if (!isYoungSizeGiven) fitYoungGenerationToLoad(lookMs)
  // The start has grown the young generation, and V8 sets the limit of the old one only at a collection.
  collectAllGarbage()
  collectWhenIdle(128 * mib)
}
