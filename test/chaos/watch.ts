// Memory and counters of the edges during a run.
//
// Memory is VmRSS from /proc. Counters start at 0 in each process, so the last values of a killed process are added to
// the following ones.

import { readFile } from 'node:fs/promises'
import { delay } from '../../base/io/clock.ts'
import { type TestedEdge, viewOf } from './network.ts'

export interface Sample {
  /** Relative to the start of the run. */
  readonly atMs: number
  readonly pid: number
  readonly residentBytes: number
}

export interface Watch {
  /** Keyed by edge number. */
  readonly samples: ReadonlyMap<number, readonly Sample[]>
  /** Returns the sums over all edges and all their processes. */
  totals(): Readonly<Record<string, number>>
}

type WatchedEdge = Pick<TestedEdge, 'number' | 'address' | 'httpPort' | 'pid'>

const everyMs = 2000
/** USER_HZ of Linux. */
const ticksPerS = 100

/** Runs until the signal. */
export function watchEdges(edges: readonly WatchedEdge[], signal: AbortSignal): Watch {
  const startedAt = performance.now()
  const samples = new Map<number, Sample[]>(edges.map(({ number }) => [number, []]))
  const counts = new Map<string, Readonly<Record<string, number>>>()
  const sample = async (edge: WatchedEdge): Promise<void> => {
    const pid = edge.pid()
    if (pid === undefined) return
    const residentBytes = await residentOf(pid)
    if (residentBytes === undefined) return
    samples.get(edge.number)!.push({ atMs: performance.now() - startedAt, pid, residentBytes })
    const view = await viewOf(edge).catch(() => undefined)
    if (view !== undefined) counts.set(`${edge.number} ${pid}`, view.counts)
  }
  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      await Promise.all(edges.map(sample))
      await delay(everyMs, signal)
    }
  }
  void run()
  return {
    samples,
    totals() {
      const sums: Record<string, number> = {}
      for (const part of counts.values())
        for (const [name, count] of Object.entries(part)) sums[name] = (sums[name] ?? 0) + count
      return sums
    },
  }
}

/** CPU time of a process so far; 0 if it has ended. */
export async function cpuSecondsOf(pid: number): Promise<number> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '')
  const [user = 0, system = 0] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, 13)
    .map(Number)
  return (user + system) / ticksPerS
}

export interface ThreadTimes {
  readonly runningS: number
  /** Time that the thread was runnable but waiting for a CPU. */
  readonly waitingS: number
}

/** Times of the main thread of a process so far (proc(5), schedstat); 0 if it has ended. */
export async function mainThreadTimesOf(pid: number): Promise<ThreadTimes> {
  const stat = await readFile(`/proc/${pid}/schedstat`, 'utf8').catch(() => '')
  const [running = 0, waiting = 0] = stat.split(' ').map(ns => Number(ns) / 1e9)
  return { runningS: running, waitingS: waiting }
}

async function residentOf(pid: number): Promise<number | undefined> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '')
  const kib = /^VmRSS:\s+(\d+)/m.exec(status)?.[1]
  return kib === undefined ? undefined : 1024 * Number(kib)
}
