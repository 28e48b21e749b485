// Which other edges an edge must hear from before it acts on the built-in chain.
//
// A disk that was restored or rolled back looks like any other, so every start counts as a possible rollback. The edge
// may then lack blocks that it confirmed and promises that it made. At most one edge is assumed to be in that state, so
// the others still have them (docs/design/private-networks.md).

import type { ChainPeer } from './blocks.ts'

/** Longer than any message delay, and shorter than restoring a snapshot. */
const lostMsMax = 20_000
/** Messages sampled for the clock offset. The fastest one is used. */
const offsetsKept = 8

export interface Membership {
  /** Registered edges other than this one. */
  readonly others: readonly ChainPeer[]
  /** Peer key of the sequencer, which may be this edge. */
  readonly sequencer: string
}

export class CatchUp {
  readonly #membership: () => Membership
  readonly #heard = new Set<string>()
  readonly #offsetsMs = new Map<string, number[]>()
  #maySeal = false
  #mayConfirm = false

  constructor(membership: () => Membership) {
    this.#membership = membership
  }

  /** Notes that an edge has answered, and has no block or promise that this one lacks. */
  hear(key: string): void {
    this.#heard.add(key)
  }

  /** An edge that has heard a sequencer has every block that it ever confirmed to that sequencer. */
  hasHeard(key: string): boolean {
    return this.#heard.has(key)
  }

  /** Returns the edges that a sequencer must all hear from: any may have the only copy of a confirmed block. */
  awaitedToSeal(): ChainPeer[] {
    if (this.#maySeal) return []
    const awaited = this.#membership().others.filter(({ peerKey }) => !this.#heard.has(peerKey))
    if (awaited.length === 0) this.#maySeal = this.#mayConfirm = true
    return awaited
  }

  /**
   * Returns the edges of which a witness must hear from one. The sequencer may not know that it was replaced, but every
   * other edge would have taken part in that failover.
   */
  awaitedToConfirm(): ChainPeer[] {
    if (this.#mayConfirm) return []
    const { others, sequencer } = this.#membership()
    if (!this.#heard.has(sequencer)) return others.filter(({ peerKey }) => peerKey === sequencer)
    const witnesses = others.filter(({ peerKey }) => peerKey !== sequencer)
    this.#mayConfirm = witnesses.length === 0 || witnesses.some(({ peerKey }) => this.#heard.has(peerKey))
    return this.#mayConfirm ? [] : witnesses
  }

  /** The edge that takes over has asked all edges, or its operator has confirmed that the rest is gone. */
  noteFailover(by: 'self' | 'other'): void {
    this.#mayConfirm = true
    if (by === 'self') this.#maySeal = true
  }

  startAgain(): void {
    this.#heard.clear()
    this.#offsetsMs.clear()
    this.#maySeal = this.#mayConfirm = false
  }

  /**
   * Records how far another edge's monotonic clock is ahead of this one's. Returns true if this machine has lost time:
   * one restored from a memory snapshot does not restart, so the jump is the sign.
   */
  noteClock(key: string, offsetMs: number): boolean {
    const earlier = this.#offsetsMs.get(key) ?? []
    const hasLostTime = earlier.length > 0 && offsetMs > Math.max(...earlier) + lostMsMax
    if (hasLostTime) this.startAgain()
    this.#offsetsMs.set(key, [offsetMs, ...earlier].slice(0, offsetsKept))
    return hasLostTime
  }
}
