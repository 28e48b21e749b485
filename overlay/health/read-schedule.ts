// Decides whose condition is read next: that of each member whose incarnation has changed, and regularly one more.

import { backoffDelayMs } from '../../base/backoff.ts'
import type { PeerId } from '../peer-id.ts'

type Incarnation = { readonly id: PeerId; readonly incarnation: number }
type Entry = { incarnation: number; dueAt: number; tries: number; isRead: boolean }

const readsMax = 16
const retryMs = 1000
/** Members that are not edges never answer. */
const retryMsMax = 600_000
/** The regular reads find a clock that drifts. */
const regularMs = 10_000

export class ReadSchedule {
  /** The member that was read last is at the end. */
  readonly #entries = new Map<PeerId, Entry>()
  #members: readonly Incarnation[] = []
  #regularAt = 0

  /** `members` is the same array until one changes. A read that does not lead to `succeeded` is repeated. */
  next(members: readonly Incarnation[], now: number): { due: Incarnation[]; gone: PeerId[] } {
    const gone = members === this.#members ? [] : this.#update(members, now)
    const due: Incarnation[] = []
    for (const [id, entry] of this.#entries) {
      if (due.length === readsMax) break
      if (entry.isRead ? now < this.#regularAt : now < entry.dueAt) continue
      due.push({ id, incarnation: entry.incarnation })
      if (entry.isRead) this.#regularAt = now + regularMs
      entry.isRead = false
      entry.dueAt = now + backoffDelayMs(retryMs, entry.tries++, retryMsMax)
    }
    return { due, gone }
  }

  succeeded(id: PeerId, incarnation: number): void {
    if (this.#entries.get(id)?.incarnation !== incarnation) return
    this.#entries.delete(id)
    this.#entries.set(id, { incarnation, dueAt: 0, tries: 0, isRead: true })
  }

  #update(members: readonly Incarnation[], now: number): PeerId[] {
    this.#members = members
    for (const { id, incarnation } of members)
      if (this.#entries.get(id)?.incarnation !== incarnation)
        this.#entries.set(id, { incarnation, dueAt: now, tries: 0, isRead: false })
    const present = new Set(members.map(({ id }) => id))
    const gone = [...this.#entries.keys()].filter(id => !present.has(id))
    for (const id of gone) this.#entries.delete(id)
    return gone
  }
}
