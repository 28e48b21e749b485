// Suspicion: a member that did not answer gets time to refute it (SWIM §4.2, Lifeguard §4.B).
//
// A single accuser may be at fault itself, so its accusation alone leads to a long timeout. Each further
// independent accuser shortens the timeout towards the minimum, logarithmically. A frozen member that suspects
// others at random is therefore not confirmed, and has time to receive the refutations. Forged accusers can
// shorten the timeout to the minimum only, which is SWIM's timeout. One interval before the end, a member with
// few accusers is pinged once more.
//
// DNS cannot wait for the timeout, and must not act on one member's word. So this peer pings a suspected member at
// once, and calls it silent if no refutation follows. The pings go on, because the fault may be here: a peer that was
// cut off probes rarely, and nobody else calls it.

import type { PeerId } from '../peer-id.ts'
import type { MembershipTuning } from './membership-options.ts'

type Times = Pick<
  MembershipTuning,
  'suspicionAlpha' | 'suspicionBeta' | 'confirmationsMax' | 'probeIntervalMs'
>

/**
 * Timeout in ms in a group of `size`, this peer included, after so many confirmations. Lifeguard's formula:
 * max(min, max - (max - min) · log(c + 1) / log(k + 1)) with min = α · log10(size) intervals and max = β · min.
 */
export function suspicionMs(times: Times, size: number, confirmations: number): number {
  const leastMs = times.suspicionAlpha * Math.max(1, Math.log10(size)) * times.probeIntervalMs
  const wanted = confirmationsWanted(times.confirmationsMax, size)
  if (wanted === 0) return leastMs
  const mostMs = times.suspicionBeta * leastMs
  const share = Math.log(confirmations + 1) / Math.log(wanted + 1)
  return Math.max(leastMs, mostMs - (mostMs - leastMs) * share)
}

/** The accused member and the first accuser do not count as confirmations. */
function confirmationsWanted(confirmationsMax: number, size: number): number {
  return Math.max(0, Math.min(confirmationsMax, size - 2))
}

type Suspicion = {
  readonly startedAt: number
  /** Group size when the suspicion started. */
  readonly size: number
  /** Accusers are known by their short ids. */
  readonly accusers: Set<number>
  /** The pings of this peer's own check, and the time of the next one. */
  checkCount: number
  checkAt: number
  finalPingAt: number
  endsAt: number
}

/** All current suspicions, as a table of deadlines instead of timers, so that nothing must be cancelled. */
export class Suspicions {
  readonly #byId = new Map<PeerId, Suspicion>()
  readonly #times: Times
  #nextAt = Number.POSITIVE_INFINITY

  constructor(times: Times) {
    this.#times = times
  }

  begin(id: PeerId, size: number, now: number, isChecked = false): void {
    const checkAt = isChecked ? now : Number.POSITIVE_INFINITY
    const times = { startedAt: now, checkAt, finalPingAt: 0, endsAt: 0 }
    const suspicion: Suspicion = { ...times, size, accusers: new Set(), checkCount: 0 }
    this.#byId.set(id, suspicion)
    this.#schedule(suspicion, now)
  }

  /**
   * Counts new accusers as long as more are needed. Returns all counted accusers, or undefined if none was new.
   */
  confirm(id: PeerId, accusers: readonly number[], now: number): readonly number[] | undefined {
    const suspicion = this.#byId.get(id)
    const before = suspicion?.accusers.size
    if (!suspicion) return undefined
    for (const accuser of accusers) if (!isSettled(this.#times, suspicion)) suspicion.accusers.add(accuser)
    if (suspicion.accusers.size === before) return undefined
    this.#schedule(suspicion, now)
    return [...suspicion.accusers]
  }

  /** Returns whether further accusers would no longer shorten the timeout. */
  isConfirmed(id: PeerId): boolean {
    const suspicion = this.#byId.get(id)
    return suspicion !== undefined && this.#times.confirmationsMax > 0 && isSettled(this.#times, suspicion)
  }

  /**
   * Another member's timeout has ended, so the minimum timeout is enough here. In a group that was partitioned there
   * may be too few members left to confirm the suspicion.
   */
  shorten(id: PeerId, now: number): void {
    const suspicion = this.#byId.get(id)
    if (suspicion) this.#schedule(suspicion, now, this.#times.confirmationsMax)
  }

  end(id: PeerId): void {
    if (this.#byId.delete(id)) this.#refresh()
  }

  /** Returns each member that must be pinged: at once, and every `waitMs` while it is suspected. */
  checks(now: number, waitMs: number): { id: PeerId; hasFallenSilent: boolean }[] {
    if (this.#nextAt > now) return []
    const due = [...this.#byId].filter(([, { checkAt }]) => checkAt <= now)
    for (const [, suspicion] of due) {
      suspicion.checkAt = now + waitMs
      suspicion.checkCount++
    }
    this.#refresh()
    return due.map(([id, { checkCount }]) => ({ id, hasFallenSilent: checkCount === 2 }))
  }

  /** Ends the check of a member that has answered late. Its refutation may take longer, by a detour. */
  excuse(id: PeerId): void {
    const suspicion = this.#byId.get(id)
    if (suspicion) suspicion.checkAt = Number.POSITIVE_INFINITY
    this.#refresh()
  }

  isSilent(id: PeerId): boolean {
    return (this.#byId.get(id)?.checkCount ?? 0) >= 2
  }

  /** Returns each member once that must be pinged again before its timeout ends. */
  finalPings(now: number): PeerId[] {
    if (this.#nextAt > now) return []
    const due = [...this.#byId].filter(([, suspicion]) => suspicion.finalPingAt <= now)
    for (const [, suspicion] of due) suspicion.finalPingAt = Number.POSITIVE_INFINITY
    this.#refresh()
    return due.flatMap(([id, suspicion]) => (isSettled(this.#times, suspicion) ? [] : [id]))
  }

  due(now: number): PeerId[] {
    if (this.#nextAt > now) return []
    return [...this.#byId].filter(([, suspicion]) => suspicion.endsAt <= now).map(([id]) => id)
  }

  nextAt(): number {
    return this.#nextAt
  }

  postpone(byMs: number): void {
    for (const suspicion of this.#byId.values()) {
      suspicion.checkAt += byMs
      suspicion.finalPingAt += byMs
      suspicion.endsAt += byMs
    }
    this.#refresh()
  }

  #schedule(
    suspicion: Suspicion,
    now: number,
    confirmations = Math.max(0, suspicion.accusers.size - 1),
  ): void {
    const endsAt = suspicion.startedAt + suspicionMs(this.#times, suspicion.size, confirmations)
    // A postponed end stays postponed: a confirmation never extends the timeout. An end in the past would look like a
    // late timer, and the whole table would be postponed.
    suspicion.endsAt = Math.max(now, suspicion.endsAt === 0 ? endsAt : Math.min(suspicion.endsAt, endsAt))
    suspicion.finalPingAt = Math.max(now, suspicion.endsAt - this.#times.probeIntervalMs)
    this.#refresh()
  }

  #refresh(): void {
    this.#nextAt = Number.POSITIVE_INFINITY
    for (const { checkAt, finalPingAt, endsAt } of this.#byId.values())
      this.#nextAt = Math.min(this.#nextAt, checkAt, finalPingAt, endsAt)
  }
}

function isSettled(times: Times, { accusers, size }: Suspicion): boolean {
  return accusers.size > confirmationsWanted(times.confirmationsMax, size)
}
