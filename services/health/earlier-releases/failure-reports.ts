// The reports of release 0.5.0 and earlier: each observer lists what fails its checks, and repeats that.

import { hasEnded } from '../../../overlay/records/key-spaces.ts'

export const reportTtlMs = 30_000
const repeatMs = 10_000

export interface FailureReport {
  readonly observer: string
  readonly sequence: number
  /** Unix time in ms. A report without failures supersedes all earlier ones. */
  readonly expiresAt: number
  /** Ids of instances or of their checks. */
  readonly failing: ReadonlySet<string>
}

export class FailureReports {
  readonly #reports = new Map<string, FailureReport>()

  /** Returns whether the report is newer than the last one of its observer. */
  apply(report: FailureReport): boolean {
    const before = this.#reports.get(report.observer)
    if (before !== undefined && before.sequence >= report.sequence) return false
    this.#reports.set(report.observer, report)
    return true
  }

  /** Whether the last report of this observer has the same failures. */
  isRepeated({ observer, failing }: FailureReport): boolean {
    const before = this.#reports.get(observer)?.failing ?? new Set()
    return before.size === failing.size && failing.isSubsetOf(before)
  }

  /** Returns whether a report with failures expired. */
  expire(date: number): boolean {
    const expired = [...this.#reports.values()].filter(report => hasEnded(report, date))
    for (const { observer } of expired) this.#reports.delete(observer)
    return expired.some(({ failing }) => failing.size > 0)
  }

  has(observer: string, id: string): boolean {
    return this.#reports.get(observer)?.failing.has(id) === true
  }
}

/** Returns a function that takes the failing ids. It sends a change, and repeats a report with failures. */
export function repeatReport(now: () => number, send: (failing: ReadonlySet<string>) => void) {
  let reported: ReadonlySet<string> = new Set()
  let reportedAt = 0
  return (failing: ReadonlySet<string>): void => {
    const isSame = failing.size === reported.size && failing.isSubsetOf(reported)
    if (isSame && (failing.size === 0 || now() - reportedAt < repeatMs)) return
    reported = failing
    reportedAt = now()
    send(failing)
  }
}
