// The counters of a thread, which the main thread adds to its own once a second and on demand.

import { within } from '../../concurrency/within.ts'
import { createMeter, type Meter } from '../../meter.ts'
import { realClock } from '../clock.ts'
import { type Link, topic } from './link.ts'
import type { ThreadGroup } from './thread-group.ts'

const counted = topic<{ counts: [name: string, by: number][]; cpuMs: number }>('meter.counted')
const reportNow = topic<undefined>('meter.report')

const intervalMs = 1000
/** The status of an edge must be readable while one of its threads hangs. */
const collectMsMax = 1000

export interface ThreadMeters {
  /** Waits until the threads have reported their counts. Resolves to false if one is late, or none runs. */
  collect(waitMs?: number): Promise<boolean>
  /** Returns the mean CPU time of the threads up to their last reports. */
  cpuMs(): number
}

export function shareMeter(group: ThreadGroup, meter: Meter): ThreadMeters {
  let meanMs = 0
  group.handle(counted, ({ counts, cpuMs }) => {
    for (const [name, by] of counts) meter.count(name, by)
    meanMs += cpuMs / Math.max(1, group.links.size)
  })
  return {
    cpuMs: () => meanMs,
    async collect(waitMs = collectMsMax) {
      const reports = [...group.links].map(link => link.call(reportNow, undefined))
      const results = await within(realClock, waitMs, Promise.allSettled(reports))
      return results?.some(({ status }) => status === 'fulfilled') === true
    },
  }
}

export interface ThreadMeter {
  readonly meter: Meter
  /** Registers a function that sends further sums with each report. */
  readonly onReport: (action: () => void) => void
  readonly report: () => void
}

export function openThreadMeter(link: Link): ThreadMeter {
  const meter = createMeter()
  const actions: (() => void)[] = []
  let sent: Record<string, number> = {}
  let sentMs = cpuTimeMs()
  const report = (): void => {
    for (const action of actions) action()
    const now = meter.read()
    const nowMs = cpuTimeMs()
    const counts = Object.keys({ ...sent, ...now })
      .map((name): [string, number] => [name, (now[name] ?? 0) - (sent[name] ?? 0)])
      .filter(([, by]) => by !== 0)
    // A long download takes time without counting anything.
    if (counts.length === 0 && nowMs - sentMs < 20) return
    link.send(counted, { counts, cpuMs: nowMs - sentMs })
    sent = now
    sentMs = nowMs
  }
  link.handle(reportNow, report)
  const timer = setInterval(report, intervalMs).unref()
  link.onClose(() => clearInterval(timer))
  return { meter, report, onReport: action => void actions.push(action) }
}

function cpuTimeMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}
