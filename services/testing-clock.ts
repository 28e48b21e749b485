// A clock that tests move.

import type { Clock } from '../base/io/clock.ts'
import { untilIdle } from '../base/io/testing-idle.ts'

export class TestClock implements Clock {
  #now = 1_000_000
  readonly #timers = new Set<{ readonly at: number; readonly action: () => void }>()

  now = (): number => this.#now

  after = (delayMs: number, action: () => void): (() => void) => {
    const timer = { at: this.#now + delayMs, action }
    this.#timers.add(timer)
    return () => this.#timers.delete(timer)
  }

  /** Runs what is due, and what follows from it. */
  async pass(ms: number, stepMs = 50): Promise<void> {
    for (const end = this.#now + ms; this.#now < end;) {
      this.#now += stepMs
      for (const timer of [...this.#timers]) {
        if (timer.at > this.#now) continue
        this.#timers.delete(timer)
        timer.action()
      }
      await untilIdle()
    }
  }
}
