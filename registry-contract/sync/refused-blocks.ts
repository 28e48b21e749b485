// Tells an endpoint that refuses old blocks from one that is down or busy. Providers have no common words for either,
// but only the first keeps failing at the same block while it lists the events of the newest one.

import { isFault } from '../../base/fault.ts'

const failuresMin = 3
const lastingMs = 15_000

export class RefusedBlocks {
  readonly #now: () => number
  #streak: { readonly block: number; readonly since: number; failures: number } | undefined

  constructor(now: () => number) {
    this.#now = now
  }

  /** Notes a failure to read the blocks after `block`. `readNewest` requests the events of the newest block. */
  async isLasting(block: number, readNewest: () => Promise<unknown>): Promise<boolean> {
    if (this.#streak?.block !== block) this.#streak = { block, since: this.#now(), failures: 0 }
    const streak = this.#streak
    try {
      await readNewest()
    } catch (error) {
      if (!isFault(error)) throw error
      this.#streak = undefined
      return false
    }
    return ++streak.failures >= failuresMin && this.#now() - streak.since >= lastingMs
  }
}
