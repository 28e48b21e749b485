// Keeps the heap of a server small and its pauses short, without flags on the command line that an operator must know.
//
// Under load V8 doubles the young generation up to 128 MiB on a large machine, and lets the old one grow to four times
// its live size. Its limits are fixed when the process starts, but it reads its factors of growth each time.

import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { lowerEnginePriority } from '../../base/io/thread-priority.ts'
import { collectYoungBuffers } from './young-buffers.ts'

/** This is for both halves. With less, responses that wait for an origin would be moved to the old generation. */
const youngBytesMax = 16 * 1024 * 1024

export function limitHeapGrowth(): void {
  collectYoungBuffers()
  lowerEnginePriority(5)
  // A short pause must not wait for a thread of lower priority.
  setFlagsFromString('--no-parallel-scavenge')
  setFlagsFromString('--heap-growing-percent=50')
  let mayGrow = true
  new PerformanceObserver(() => {
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
    // V8 shrinks the young generation of an idle process.
    if (young === undefined || mayGrow === young.space_size < youngBytesMax * 0.75) return
    mayGrow = !mayGrow
    setFlagsFromString(`--semi-space-growth-factor=${mayGrow ? 2 : 1}`)
  }).observe({ entryTypes: ['gc'] })
}
