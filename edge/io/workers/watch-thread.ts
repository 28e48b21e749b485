// Notices a thread that no longer runs its event loop. Health checks reach only the main thread, and would not.

import type { Clock } from '../../../base/io/clock.ts'
import { type Link, topic } from '../../../base/io/threads/link.ts'

export const ping = topic<undefined>('http.ping')

const intervalMs = 10_000
/** Intervals are counted instead of the time, which also passes while the whole process is suspended. */
const silentIntervalsMax = 6

export function watchThread(link: Link, clock: Pick<Clock, 'after'>, onStuck: () => void): void {
  let silentIntervals = 0
  const answered = (): void => {
    silentIntervals = 0
  }
  const check = (): void => {
    if (link.isClosed) return
    if (silentIntervals === 0) link.call(ping, undefined).then(answered, answered)
    if (silentIntervals++ === silentIntervalsMax) onStuck()
    else clock.after(intervalMs, check)
  }
  clock.after(intervalMs, check)
}
