// Tells whether visitors arrive as usual, which shows that an edge can be reached although other edges cannot reach it.

/** Time constants of the two moving averages. */
const [recentMs, usualMs] = [10_000, 300_000]
/** A provider that blackholes an address still lets its own customers through, so a few visitors prove nothing. */
const shareMin = 0.25
/** One visitor within the last time constant, in visitors per ms. */
const rateMin = 1 / Math.E / recentMs

export class VisitorRate {
  #recent = 0
  #usual = 0
  #at = 0

  add(now: number): void {
    this.#fade(now)
    this.#recent += 1 / recentMs
    this.#usual += 1 / usualMs
  }

  isUsual(now: number): boolean {
    this.#fade(now)
    return this.#recent >= Math.max(rateMin, shareMin * this.#usual)
  }

  #fade(now: number): void {
    this.#recent *= Math.exp((this.#at - now) / recentMs)
    this.#usual *= Math.exp((this.#at - now) / usualMs)
    this.#at = now
  }
}
