// Decides when a leader hands a store over to its home edge. The home edge must have been healthy for a while, and each
// handover doubles the pause before the next, so a home edge that keeps failing seldom interrupts the store.

import { backoffDelayMs } from '../../../../base/backoff.ts'

const steadyMs = 3000
const pauseMsMin = 10_000
const pauseMsMax = 10 * 60_000

export class HomeReturn {
  #healthy: { readonly home: string; readonly sinceAt: number } | undefined
  #last: { readonly home: string; readonly untilAt: number; readonly repeats: number } | undefined

  /** Takes the home edge if it has just answered and could lead. `soon` asks for another check in a moment. */
  check(home: string | undefined, now: number): 'no' | 'soon' | 'now' {
    if (home === undefined || (home === this.#last?.home && now < this.#last.untilAt)) {
      this.#healthy = undefined
      return 'no'
    }
    if (home !== this.#healthy?.home) this.#healthy = { home, sinceAt: now }
    return now < this.#healthy.sinceAt + steadyMs ? 'soon' : 'now'
  }

  tried(home: string, now: number): void {
    const last = this.#last
    const repeats = last?.home === home && now < last.untilAt + pauseMsMax ? last.repeats + 1 : 0
    this.#last = { home, untilAt: now + backoffDelayMs(pauseMsMin, repeats, pauseMsMax), repeats }
    this.#healthy = undefined
  }
}
