// The order of probes: every member once in random order, then again in another order (SWIM §4.3).
//
// Round robin bounds the worst case: each peer probes a dead member within 2n - 1 periods, where independent
// random choices have no bound. New members are inserted at a random position, so that members that joined
// together are not probed together. A member that is reported as unreachable is probed first, but only in every
// other period, so that reports cannot suppress the regular order.

import { integerBelow, type Random, shuffle } from '../../base/random.ts'
import type { PeerId } from '../peer-id.ts'

/** Further reports are dropped: at two intervals each, the first one would be outdated. */
const prioritisedMax = 8

export class ProbeOrder {
  #order: PeerId[] = []
  #next = 0
  readonly #among = new Set<PeerId>()
  readonly #prioritised = new Set<PeerId>()
  #wasPrioritised = false
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
  }

  add(id: PeerId): void {
    if (this.#among.has(id)) return
    this.#among.add(id)
    // Swaps with the member at that position, which moves to the end; an insertion would move all members
    // behind it.
    const index = this.#next + integerBelow(this.#random, this.#order.length - this.#next + 1)
    this.#order.push(id)
    const last = this.#order.length - 1
    this.#order[last] = this.#order[index]!
    this.#order[index] = id
  }

  /** Probes a member before the others, if there is room. */
  prioritise(id: PeerId): void {
    if (this.#prioritised.size < prioritisedMax) this.#prioritised.add(id)
  }

  /** Returns undefined if no member is live. Members that are not live are dropped at the end of each pass. */
  next(isLive: (id: PeerId) => boolean): PeerId | undefined {
    const urgent = this.#wasPrioritised ? undefined : this.#takePrioritised(isLive)
    this.#wasPrioritised = urgent !== undefined
    if (urgent !== undefined) return urgent
    for (let pass = 0; pass < 2; pass++) {
      while (this.#next < this.#order.length) {
        const id = this.#order[this.#next++]!
        if (isLive(id)) return id
      }
      this.#order = shuffle(this.#random, this.#order.filter(isLive))
      this.#among.clear()
      for (const id of this.#order) this.#among.add(id)
      this.#next = 0
    }
    return undefined
  }

  /** Returns up to `count` distinct random members that can help. */
  pick(count: number, mayHelp: (id: PeerId) => boolean): PeerId[] {
    const picked = new Set<PeerId>()
    // Nearly all members are live, so few draws miss. The bound is for a group in which most are dead.
    for (let draws = 0; picked.size < count && draws < 8 * count + 8; draws++) {
      const id = this.#order[integerBelow(this.#random, this.#order.length)]
      if (id !== undefined && mayHelp(id)) picked.add(id)
    }
    return [...picked]
  }

  #takePrioritised(isLive: (id: PeerId) => boolean): PeerId | undefined {
    for (const id of this.#prioritised) {
      this.#prioritised.delete(id)
      if (isLive(id)) return id
    }
    return undefined
  }
}
