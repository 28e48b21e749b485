// Memory and CPU time of the edges during a run, from /proc.

import { readFile } from 'node:fs/promises'
import { delay } from '../../../base/io/clock.ts'
import type { TestedEdge } from '../network.ts'

export interface Sample {
  /** Relative to the start of the run. */
  readonly atMs: number
  readonly pid: number
  readonly residentBytes: number
}

export interface Watch {
  /** Keyed by edge number. */
  readonly samples: ReadonlyMap<number, readonly Sample[]>
}

type WatchedEdge = Pick<TestedEdge, 'number' | 'address' | 'httpPort' | 'pid'>

const everyMs = 2000
/** USER_HZ of Linux. */
const ticksPerS = 100

/** Runs until the signal. */
export function watchEdges(edges: readonly WatchedEdge[], signal: AbortSignal): Watch {
  const startedAt = performance.now()
  const samples = new Map<number, Sample[]>(edges.map(({ number }) => [number, []]))
  const sample = async (edge: WatchedEdge): Promise<void> => {
    const pid = edge.pid()
    if (pid === undefined) return
    const residentBytes = await residentOf(pid)
    if (residentBytes === undefined) return
    samples.get(edge.number)!.push({ atMs: performance.now() - startedAt, pid, residentBytes })
  }
  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      await Promise.all(edges.map(sample))
      await delay(everyMs, signal)
    }
  }
  void run()
  return { samples }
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
