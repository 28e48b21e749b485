// Notices when all threads of a group are busy.

import type { EventLoopUtilization } from 'node:perf_hooks'
import type { Worker } from 'node:worker_threads'

type Measured = Pick<Worker, 'performance'>

/** Leaves room for the load to double while further threads load their code. */
const busyShare = 0.5

/**
 * Returns a function that says whether each thread was busy since the call before. A thread that was started in between
 * does not count as busy, because it has been loading its code.
 */
export function createBusyCheck(): (threads: readonly Measured[]) => boolean {
  let earlier = new Map<Measured, EventLoopUtilization>()
  return threads => {
    const before = earlier
    earlier = new Map(threads.map(thread => [thread, thread.performance.eventLoopUtilization()]))
    return [...earlier].every(([thread, now]) => {
      const { active, idle } = before.get(thread) ?? now
      return now.active - active > busyShare * (now.active - active + now.idle - idle)
    })
  }
}
