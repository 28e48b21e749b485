// The load of this edge: how much of a core its busiest kind of thread uses, or how much of the operator's limit for
// requests is used, whichever is more. Rejected: the utilisation of the event loop, which other programs can raise.

import { performance } from 'node:perf_hooks'
import type { ServiceContext } from '../../services/edge-context.ts'

type Context = Pick<ServiceContext, 'settings' | 'meter'> & Partial<Pick<ServiceContext, 'threadMeters'>>

/** Returns the load since the last call; 1 is the most that the edge can do. */
export function createLoadMeter({ settings, meter, threadMeters = [] }: Context): () => number {
  const requestsPerSMax = settings['clients.requestsPerSMax']
  const read = () => {
    const { user, system } = process.threadCpuUsage()
    return {
      cpuMs: [(user + system) / 1000, ...threadMeters.map(threads => threads.cpuMs())],
      requests: meter.read()['http.requests'] ?? 0,
      at: performance.now(),
    }
  }
  let before = read()
  return () => {
    const now = read()
    const elapsedMs = Math.max(1, now.at - before.at)
    const busyMs = Math.max(...now.cpuMs.map((ms, at) => ms - (before.cpuMs[at] ?? ms)))
    // CPU time arrives late, with a kernel tick or a thread's report, so it can exceed the elapsed time.
    const cpuShare = Math.min(1, busyMs / elapsedMs)
    const perS = (1000 * (now.requests - before.requests)) / elapsedMs
    before = now
    return requestsPerSMax === 0 ? cpuShare : Math.max(cpuShare, perS / requestsPerSMax)
  }
}
