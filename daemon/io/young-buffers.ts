// Collects the young generation during bulk work, which makes large buffers and few objects.
//
// The young generation would not fill up. Its dead buffers would then cause a full collection for every 64 MiB, which
// pauses the readers several times as long.

import { PerformanceObserver } from 'node:perf_hooks'
import { GCProfiler, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { beforeEachSlice } from '../../base/io/yield.ts'

/** With more, malloc returns the freed memory to the kernel, and new buffers cause page faults. */
const bytesMax = 8 * 1024 * 1024

export function collectYoungBuffers(): void {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as NodeJS.GCFunction
  setFlagsFromString('--no-expose-gc')
  const isMarking = watchMarking()
  let lowestBytes = Number.POSITIVE_INFINITY
  beforeEachSlice(() => {
    const bytes = getHeapStatistics().external_memory
    lowestBytes = Math.min(lowestBytes, bytes)
    // A forced collection would finish the marking of a full one in a single pause.
    if (bytes - lowestBytes < bytesMax || isMarking()) return
    lowestBytes = bytes
    collect({ type: 'minor' })
  })
}

/** An observer learns of the marking some turns too late. It only keeps the list of the profiler short. */
function watchMarking(): () => boolean {
  const profiler = new GCProfiler()
  let hasBegun = false
  const isMarking = (): boolean => {
    for (const { gcType } of profiler.stop().statistics)
      if (gcType === 'IncrementalMarking') hasBegun = true
      else if (gcType === 'MarkSweepCompact') hasBegun = false
    profiler.start()
    return hasBegun
  }
  profiler.start()
  new PerformanceObserver(isMarking).observe({ entryTypes: ['gc'] })
  return isMarking
}
