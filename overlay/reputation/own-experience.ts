// What this peer experienced with each other peer, and the trust that follows from it.
//
// The trust is the expected value of a Beta distribution (Jøsang and Ismail, 2002): (1 + good) / (2 + good + bad). Old
// evidence loses weight, so a peer can recover. A wrong answer is proved by a hash and weighs as much as a hundred
// requests without an answer, which may have many causes. A refusal is honest and counts for nothing.

import { boundedCache } from '../../base/cache-bound.ts'
import type { PeerId } from '../peer-id.ts'
import type { PeerReport } from '../records/value-formats.ts'

export const evidenceKinds = ['verified-data', 'wrong-data', 'no-answer', 'refused'] as const
export type EvidenceKind = (typeof evidenceKinds)[number]
/** `count` is rounded up, because old evidence loses weight. `at` is the time of the last incident. */
export interface Evidence<Kind extends string = EvidenceKind> {
  readonly kind: Kind
  readonly count: number
  readonly at: number
}

type Entry = { readonly counts: Map<EvidenceKind, { amount: number; at: number }> }

export const wrongDataWeight = 100
const halfLifeMs = 3_600_000
/** The score weighs DNS answers, so a past outage must not keep an edge's share low. */
const unansweredHalfLifeMs = 30_000
/** How long a peer that sent wrong data is excluded. */
export const excludedMs = 600_000
const peersMax = 4096
/** If so many peers seem to send wrong data, this peer's memory or network is at fault. */
const faultPeersMin = 3

export class LocalEvidence {
  readonly #peers = boundedCache<PeerId, Entry>(peersMax)

  add(peer: PeerId, kind: EvidenceKind, now: number): void {
    const entry = this.#peers.peek(peer) ?? { counts: new Map() }
    entry.counts.set(kind, { amount: amountOf(entry, kind, now) + 1, at: now })
    this.#peers.set(peer, entry)
  }

  peers(): PeerId[] {
    return [...this.#peers.rkeys()]
  }

  of(peer: PeerId, now: number): Evidence[] {
    const entry = this.#peers.peek(peer)
    return [...(entry?.counts ?? [])].map(([kind, { at }]) => {
      return { kind, count: Math.ceil(amountOf(entry!, kind, now)), at }
    })
  }

  /** Returns what this edge publishes about the peer. */
  reportOf(peer: PeerId, now: number): PeerReport {
    const entry = this.#peers.peek(peer)
    const amount = (kind: EvidenceKind): number => (entry ? amountOf(entry, kind, now) : 0)
    const wrong = this.hasSentWrongData(peer, now) ? Math.ceil(amount('wrong-data')) : 0
    return { verified: amount('verified-data'), unanswered: amount('no-answer'), wrong }
  }

  /** Returns false if most peers seem to have sent wrong data. */
  hasSentWrongData(peer: PeerId, now: number): boolean {
    return this.#isRecentlyWrong(this.#peers.peek(peer), now) && !this.#isOwnFault(now)
  }

  #isOwnFault(now: number): boolean {
    const wrong = [...this.#peers.values()].filter(entry => this.#isRecentlyWrong(entry, now)).length
    return wrong >= faultPeersMin && wrong > this.#peers.size / 2
  }

  #isRecentlyWrong(entry: Entry | undefined, now: number): boolean {
    const at = entry?.counts.get('wrong-data')?.at
    return at !== undefined && now - at < excludedMs
  }
}

function amountOf({ counts }: Entry, kind: EvidenceKind, now: number): number {
  const known = counts.get(kind)
  const lifeMs = kind === 'no-answer' ? unansweredHalfLifeMs : halfLifeMs
  return known === undefined ? 0 : known.amount * 2 ** ((known.at - now) / lifeMs)
}
