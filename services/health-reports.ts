// Whether a service is healthy: three edges check each one, and tell the others which of theirs fail.
//
// One observer can be wrong, because its own network may have a fault. It is enough to take an instance out of answers
// while another instance of the same name remains; the last one goes when two observers agree. In a network with one
// edge, that edge decides alone.

import { LRUCache } from 'lru-cache'
import { rendezvous } from '../base/rendezvous-hash.ts'
import { hasEnded } from '../overlay/records/key-spaces.ts'

export const observersMax = 3
/** Twice the number of instances that an edge holds. */
const rememberedMax = 40_000

export interface FailureReport {
  readonly observer: string
  readonly sequence: number
  /** Unix time in ms. A report without failures supersedes all earlier ones. */
  readonly expiresAt: number
  /** Ids of instances or of their checks. */
  readonly failing: ReadonlySet<string>
}

/** The returned function names the edges that check an instance. All edges agree on them. */
export function createObservers(): (id: string, edges: readonly string[]) => readonly string[] {
  let known: readonly string[] = []
  const observers = new LRUCache<string, readonly string[]>({
    maxSize: rememberedMax,
    sizeCalculation: () => 1,
  })
  return (id, edges) => {
    if (edges !== known) observers.clear()
    known = edges
    const found = observers.get(id) ?? rendezvous(id, edges, observersMax)
    observers.set(id, found)
    return found
  }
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

  /** Counts the `observers` for which the instance fails. */
  count(id: string, observers: readonly string[], checkId = id): number {
    const failing = observers.map(observer => this.#reports.get(observer)?.failing)
    return failing.filter(ids => ids?.has(id) || ids?.has(checkId)).length
  }
}

/** Returns those of the servers of one name that stay in answers. */
export function healthiest<Server>(
  same: readonly Server[],
  failures: (server: Server) => number,
  observers: (server: Server) => number,
): Server[] {
  const healthy = same.filter(server => failures(server) === 0)
  return healthy.length > 0
    ? healthy
    : same.filter(server => failures(server) < Math.min(2, observers(server)))
}

/** Failures in a row until a service counts as failing. With a check each second, it is out of answers within 5 s. */
const failuresMax = 2
const successesMin = 2
/** A service that flaps must pass more often, up to this many checks. */
const successesMax = 32
/** Earlier failures are forgotten after this many passed checks. */
const steadyAfter = 60

/** Combines the repeated checks of one instance by one edge. */
export class CheckResults {
  #isFailing = false
  #streak = 0
  #lastPassed = true
  #successesNeeded = successesMin

  get isFailing(): boolean {
    return this.#isFailing
  }

  add(hasPassed: boolean): void {
    this.#streak = hasPassed === this.#lastPassed ? this.#streak + 1 : 1
    this.#lastPassed = hasPassed
    if (!hasPassed && !this.#isFailing && this.#streak >= failuresMax) this.#isFailing = true
    else if (hasPassed && this.#isFailing && this.#streak >= this.#successesNeeded) {
      this.#isFailing = false
      this.#successesNeeded = Math.min(successesMax, 2 * this.#successesNeeded)
    } else if (hasPassed && !this.#isFailing && this.#streak >= steadyAfter)
      this.#successesNeeded = successesMin
  }
}
