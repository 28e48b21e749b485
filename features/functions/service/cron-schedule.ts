// Runs the `scheduled` handlers of sites at the minutes of their cron expressions, in UTC.
//
// A few edges keep the schedules of a site. Each minute the first of them claims the run; the others look some seconds
// later whether that happened. So an edge that fails is replaced, and a run happens at most once.

import type { Clock } from '../../../base/io/clock.ts'
import { parseCron } from '../../../services/function-files/options-file.ts'

export interface ScheduleOptions {
  readonly clock: Clock
  /** Returns the system time in ms since the epoch. */
  readonly date: () => number
  /** Returns the sites whose schedules this edge keeps, each with this edge's rank among the replicas, from 0. */
  readonly sites: () => Iterable<{ readonly label: string; readonly rank: number }>
  readonly cronsOf: (label: string) => Promise<readonly string[]>
  /** Whether this edge is the first to run `cron` at this time. */
  readonly claim: (label: string, cron: string, at: number) => Promise<boolean>
  readonly run: (label: string, cron: string, at: number) => Promise<void>
  readonly onError: (label: string, error: unknown) => void
}

const minuteMs = 60_000
/** Longer than a claim takes. */
const failoverMs = 10_000

/** Returns a function that stops it. */
export function runSchedules(options: ScheduleOptions): () => void {
  const { clock, date, sites, cronsOf, claim, run, onError } = options
  const runDue = async (label: string, at: number): Promise<void> => {
    if (hasStopped) return
    const runOne = async (cron: string): Promise<void> => {
      if (parseCron(cron).match(new Date(at)) && (await claim(label, cron, at))) await run(label, cron, at)
    }
    for (const cron of await cronsOf(label)) await runOne(cron).catch(error => onError(label, error))
  }
  let hasStopped = false
  let cancel = (): void => {}
  const wait = (): void => {
    cancel = clock.after(minuteMs - (date() % minuteMs), () => {
      // Two clocks differ by some ms.
      const at = Math.round(date() / minuteMs) * minuteMs
      for (const { label, rank } of sites())
        clock.after(rank * failoverMs, () => void runDue(label, at).catch(error => onError(label, error)))
      cancel = clock.after(minuteMs / 2, wait)
    })
  }
  wait()
  return () => {
    hasStopped = true
    cancel()
  }
}
