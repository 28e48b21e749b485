// Damping: a member that flaps or loses most frames stays a member but is left out of the routing view.
//
// A failure detector decides about one member at one moment. A flapping member would be added and removed all
// the time, and every table built on the member list with it. Rapid (Suresh et al. 2018, §4.2) acts when many
// observers of a member accuse it, with a high watermark to act and a low watermark for noise. Here the
// observers are the members that probed it, and the count is the number of distinct accusers, each halved per
// half-life as in route flap damping (RFC 2439). A member is damped above the high mark and restored below the
// low mark.
//
// Each accuser counts at most once, so a single liar removes nobody. A damped member has no vote and its
// earlier accusations are dropped: a member that receives nothing accuses everybody and would remove healthy
// members. A crash yields at most `confirmationsMax` + 1 accusers, so one restart stays below the mark.
// Rejected: Rapid's agreed configurations, which need a consistent majority; this network is open.

import type { PeerId } from '../peer-id.ts'
import type { Accusation } from './accusation.ts'

export type DampingTuning = {
  /** Number of distinct accusers, after decay, at which a member is damped. */
  dampingHigh: number
  /** Number below which it is restored. */
  dampingLow: number
  dampingHalfLifeMs: number
}

type LastAccusation = { readonly incarnation: number; readonly at: number }

/** Maximum number of accusers remembered per member; the oldest is replaced. */
const accusersMax = 32

export class Damping {
  readonly #tuning: DampingTuning
  /** Keyed by the accused member, then by the accuser. */
  readonly #accusers = new Map<PeerId, Map<PeerId, LastAccusation>>()
  readonly #damped = new Set<PeerId>()

  constructor(tuning: DampingTuning) {
    this.#tuning = tuning
  }

  isDamped(id: PeerId): boolean {
    return this.#damped.has(id)
  }

  /** An accusation counts if its accuser is not damped and has made no newer one. */
  isNew({ id, accuser, incarnation }: Accusation): boolean {
    const last = this.#accusers.get(id)?.get(accuser)
    return !this.#damped.has(accuser) && (last === undefined || incarnation > last.incarnation)
  }

  /** Counts a new accusation. Returns true if it damps the member. */
  accuse({ id, accuser, incarnation }: Accusation, now: number): boolean {
    const accusers = this.#accusers.getOrInsert(id, new Map())
    accusers.delete(accuser)
    if (accusers.size >= accusersMax) accusers.delete(accusers.keys().next().value!)
    accusers.set(accuser, { incarnation, at: now })
    if (this.#damped.has(id) || this.#score(id, now) < this.#tuning.dampingHigh) return false
    this.#damped.add(id)
    for (const others of this.#accusers.values()) others.delete(id)
    return true
  }

  /** Returns each member once when it is restored. Call it once per probe period. */
  restored(now: number): PeerId[] {
    const quiet = [...this.#damped].filter(id => this.#score(id, now) < this.#tuning.dampingLow)
    for (const id of quiet) this.#damped.delete(id)
    return quiet
  }

  forget(id: PeerId): void {
    this.#accusers.delete(id)
    this.#damped.delete(id)
  }

  #score(id: PeerId, now: number): number {
    let sum = 0
    for (const { at } of this.#accusers.get(id)?.values() ?? [])
      sum += 2 ** ((at - now) / this.#tuning.dampingHalfLifeMs)
    return sum
  }
}
