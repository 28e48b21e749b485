// Pings outside the probe order: for another member, to admit a new member, or to measure a round trip.
//
// A helper without an answer reports this after 80 % of the timeout (Lifeguard §4.A, the nack), which shows the
// requester that its own network works. The table is bounded, and answers that match no entry are ignored. A member
// that constantly requests help cannot fill it: a quarter is for this peer's own pings, and each requester has an
// eighth.

import { type Address, sameAddress } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'

export type IndirectPing = {
  readonly target: PeerId
  readonly address: Address
  readonly sentAt: number
  readonly endsAt: number
} & (
  | {
      readonly purpose: 'help'
      readonly requester: Address
      readonly requesterSequence: number
      nackAt: number
    }
  | { readonly purpose: 'admit' | 'measure' }
)

export type Help = Extract<IndirectPing, { purpose: 'help' }>

export class IndirectPings {
  readonly #bySequence = new Map<number, IndirectPing>()
  readonly #indirectPingsMax: number
  #nackAt = Number.POSITIVE_INFINITY

  constructor(indirectPingsMax: number) {
    this.#indirectPingsMax = indirectPingsMax
  }

  /** Returns false if too many pings are open. */
  begin(sequence: number, ping: IndirectPing): boolean {
    const max = this.#indirectPingsMax
    if (this.#bySequence.size >= max) return false
    if (ping.purpose === 'help') {
      const helps = [...this.#bySequence.values()].filter(other => other.purpose === 'help')
      const same = helps.filter(({ requester }) => sameAddress(requester, ping.requester))
      if (helps.length >= (max * 3) / 4 || same.length >= max / 8) return false
    }
    this.#bySequence.set(sequence, ping)
    if (ping.purpose === 'help') this.#nackAt = Math.min(this.#nackAt, ping.nackAt)
    return true
  }

  isMeasuring(now: number): boolean {
    for (const { purpose, endsAt } of this.#bySequence.values())
      if (purpose === 'measure' && endsAt > now) return true
    return false
  }

  /** Returns the ping that this answer completes. */
  find(sequence: number, from: PeerId, address: Address): IndirectPing | undefined {
    const ping = this.#bySequence.get(sequence)
    return ping?.target === from && sameAddress(ping.address, address) ? ping : undefined
  }

  end(sequence: number): void {
    this.#bySequence.delete(sequence)
  }

  /** Returns each unanswered ping once, so that its requester can be notified. */
  unanswered(now: number): Help[] {
    if (this.#nackAt > now) return []
    const due: Help[] = []
    this.#nackAt = Number.POSITIVE_INFINITY
    for (const ping of this.#bySequence.values()) {
      if (ping.purpose !== 'help') continue
      if (ping.nackAt <= now) {
        ping.nackAt = Number.POSITIVE_INFINITY
        due.push(ping)
      } else this.#nackAt = Math.min(this.#nackAt, ping.nackAt)
    }
    return due
  }

  nextAt(): number {
    return this.#nackAt
  }

  /** A measurement that spans a pause of this process would include the pause. */
  dropMeasurements(): void {
    for (const [sequence, { purpose }] of this.#bySequence)
      if (purpose === 'measure') this.#bySequence.delete(sequence)
  }

  expire(now: number): void {
    for (const [sequence, ping] of this.#bySequence) if (ping.endsAt <= now) this.#bySequence.delete(sequence)
  }
}
