// The health checks of this edge: it checks the services that it is an observer of, and reports those that fail.
//
// A report lists all failing services of an observer, so the last one is enough. It is sent when it changes, and again
// while something fails, for edges that missed it.

import { CheckResults } from './health-reports.ts'

interface Checked {
  readonly id: string
  /** The first permitted address is checked. */
  readonly hosts: readonly string[]
  readonly port: number
  /** `none`, `tcp`, `udp`, or `http:` with a path. */
  readonly check: string
}

export interface ChecksOptions {
  /** Returns the instances that this edge checks. */
  readonly observed: () => readonly Checked[]
  /** Whether this edge may connect to an address. */
  readonly permits: (address: string) => boolean
  readonly probe: (
    target: { host: string; port: number; check: string },
    timeoutMs: number,
  ) => Promise<boolean>
  /** Called with all failing ids when they changed, and at intervals while there are some. */
  readonly onReport: (failing: ReadonlySet<string>) => void
  /** Returns the time of a monotonic clock in ms. */
  readonly now: () => number
}

const timeoutMs = 1000
const repeatMs = 10_000
/** At most this many checks run at a time. With more instances, each is checked less often. */
const runningMax = 512

export interface Checks {
  /** Call it once a second while there are services. */
  round(): void
}

export function createChecks(options: ChecksOptions): Checks {
  const { observed, permits, probe, onReport, now } = options
  const results = new Map<string, CheckResults>()
  const running = new Set<string>()
  let reported: ReadonlySet<string> = new Set()
  let reportedAt = 0
  /** A round continues where the last one reached its limit. */
  let next = 0
  const report = (): void => {
    const failing = new Set([...results].flatMap(([id, result]) => (result.isFailing ? [id] : [])))
    const isSame = failing.size === reported.size && failing.isSubsetOf(reported)
    if (isSame && (failing.size === 0 || now() - reportedAt < repeatMs)) return
    reported = failing
    reportedAt = now()
    onReport(failing)
  }
  const check = async (instance: Checked): Promise<void> => {
    const { id, hosts, port } = instance
    const host = hosts.find(permits)
    if (host === undefined) return
    running.add(id)
    const hasPassed = await probe({ host, port, check: instance.check }, timeoutMs)
    running.delete(id)
    const result = results.get(id) ?? new CheckResults()
    results.set(id, result)
    const wasFailing = result.isFailing
    result.add(hasPassed)
    if (result.isFailing !== wasFailing) report()
  }
  return {
    round() {
      const due = observed().filter(instance => instance.check !== 'none')
      const ids = new Set(due.map(({ id }) => id))
      for (const id of results.keys()) if (!ids.has(id)) results.delete(id)
      for (let left = due.length; left > 0 && running.size < runningMax; left--) {
        const instance = due[next++ % due.length]!
        if (!running.has(instance.id)) void check(instance)
      }
      report()
    },
  }
}
