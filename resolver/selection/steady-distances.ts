// Round trips that do not follow small changes, so that edges at a limit between two bands do not swap order with
// each new prediction.

/** A change below a fifth, or below a millisecond, is noise. */
const ratio = 1.2
const sameMs = 1

export class SteadyDistances<Item> {
  #kept: ReadonlyMap<Item, number> = new Map()

  /** Takes the present round trips in ms, undefined if unknown, and returns the steady ones. Forgets all others. */
  update(present: readonly (readonly [Item, number | undefined])[]): ReadonlyMap<Item, number> {
    const next = new Map<Item, number>()
    for (const [item, rttMs] of present) {
      if (rttMs === undefined) continue
      const before = this.#kept.get(item)
      next.set(item, before !== undefined && isNoise(before, rttMs) ? before : rttMs)
    }
    this.#kept = next
    return next
  }
}

function isNoise(before: number, now: number): boolean {
  return Math.abs(now - before) < sameMs || (now < ratio * before && before < ratio * now)
}
