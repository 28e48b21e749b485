// Keeps the heap of a server small without flags on the command line, which an operator would have to know.
//
// Under load V8 doubles the young generation up to 128 MiB on a large machine, and lets the old one grow to four times
// its live size. Its limits are fixed when the process starts, but it reads its factors of growth each time.

import { constants, type NodeGCPerformanceDetail, PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { lowerEnginePriority } from '../../base/io/thread-priority.ts'
import { beforeEachSlice } from '../../base/io/yield.ts'

/** This is for both halves. With less, responses that wait for an origin would be moved to the old generation. */
const youngBytesMax = 16 * 1024 * 1024
/** With more, malloc returns the freed memory to the kernel, and new buffers cause page faults. */
const youngBufferBytesMax = 8 * 1024 * 1024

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

/**
 * Bulk work makes large buffers and few objects. The young generation would not fill up, so its dead buffers would
 * cause full collections, which pause the readers several times as long.
 */
function collectYoungBuffers(): void {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as NodeJS.GCFunction
  setFlagsFromString('--no-expose-gc')
  let lowestBytes = Number.POSITIVE_INFINITY
  // A forced collection would finish the marking of a full one in a single pause.
  let isMarking = false
  new PerformanceObserver(list => {
    for (const entry of list.getEntries()) {
      const { kind } = (entry as unknown as { detail: NodeGCPerformanceDetail }).detail
      if (kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL) isMarking = true
      if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) isMarking = false
    }
  }).observe({ entryTypes: ['gc'] })
  beforeEachSlice(() => {
    const bytes = getHeapStatistics().external_memory
    lowestBytes = Math.min(lowestBytes, bytes)
    if (isMarking || bytes - lowestBytes < youngBufferBytesMax) return
    lowestBytes = bytes
    collect({ type: 'minor' })
  })
}
