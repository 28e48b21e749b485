// Decides which look-ups begin now: those of confirmed domains when they are due, those of unverified claims within a
// separate limit.
//
// Two budgets keep a flood of claims, and parents that respond slowly, from delaying a domain that is served. The
// schedule stores only which look-ups are running. The caller decides whether an entry still counts, by the time for
// which the domain was last scheduled.

import { Heap } from '../../base/heap.ts'
import { createUnverifiedClaims } from './unverified-claims.ts'

export interface ScheduleOptions {
  /** Maximum concurrent lookups, separately for confirmed domains and unverified claims. */
  readonly lookupsMax: number
  /** Rate limit for lookups of unverified claims. */
  readonly perMinMax: number
  /**
   * Returns whether an entry for `dueAt` still counts for a domain that is confirmed or not; without `dueAt`, whether
   * any does.
   */
  readonly isDue: (domain: string, isConfirmed: boolean, dueAt?: number) => boolean
}

export interface Schedule {
  plan(domain: string, isConfirmed: boolean, dueAt: number): void
  /** Schedules a look-up now for a new claim of `owner`. */
  claim(domain: string, owner: string): void
  request(domain: string): void
  /** Returns the domains to look up now. Each counts as running until `finished`. */
  takeDue(now: number): string[]
  finished(domain: string): void
  /** Returns Infinity if nothing is scheduled or no look-up may begin. */
  wakeAt(): number
}

const minuteMs = 60_000
/** How long unused budget accumulates. */
const burstMs = 1000

export function createSchedule({ lookupsMax, perMinMax, isDue }: ScheduleOptions): Schedule {
  const confirmed = new Heap<string>()
  const unverified = createUnverifiedClaims()
  const running = { confirmed: new Set<string>(), unverified: new Set<string>() }
  let unverifiedAt = 0
  const isRunning = (domain: string): boolean =>
    running.confirmed.has(domain) || running.unverified.has(domain)
  const isOpen = (domain: string, dueAt?: number): boolean =>
    !isRunning(domain) && isDue(domain, false, dueAt)
  const firstConfirmed = (): { order: number; item: string } | undefined => {
    for (let first = confirmed.peek(); first !== undefined; first = confirmed.peek()) {
      if (!isRunning(first.item) && isDue(first.item, true, first.order)) return first
      confirmed.pop()
    }
    return undefined
  }
  return {
    plan: (domain, isConfirmed, dueAt) =>
      isConfirmed ? confirmed.push(dueAt, domain) : unverified.retry(domain, dueAt),
    claim: unverified.claim,
    request: unverified.request,
    takeDue(now) {
      const taken: string[] = []
      while (running.confirmed.size < lookupsMax) {
        const first = firstConfirmed()
        if (first === undefined || first.order > now) break
        running.confirmed.add(first.item)
        taken.push(first.item)
      }
      while (running.unverified.size < lookupsMax && unverifiedAt <= now) {
        const domain = unverified.take(now, isOpen)
        if (domain === undefined) break
        unverifiedAt = Math.max(unverifiedAt, now - burstMs) + minuteMs / perMinMax
        running.unverified.add(domain)
        taken.push(domain)
      }
      return taken
    },
    finished(domain) {
      running.confirmed.delete(domain)
      running.unverified.delete(domain)
    },
    wakeAt() {
      const never = Number.POSITIVE_INFINITY
      const keptAt = running.confirmed.size < lookupsMax ? (firstConfirmed()?.order ?? never) : never
      const mayTake = running.unverified.size < lookupsMax
      return Math.min(keptAt, mayTake ? Math.max(unverifiedAt, unverified.dueAt()) : never)
    },
  }
}
