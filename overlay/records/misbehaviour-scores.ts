// Misbehaviour scores: temporarily bans peers that send records which no honest peer would pass on.
//
// Every peer validates records before it stores them, so an invalid record is the fault of its sender, not only
// of its publisher. A single one can have innocent causes (a damaged disk, a bug), so scores halve every
// `halfLifeMs`; a score of `limit` bans the sender for `banMs`. New identities are free, so this is not a
// punishment: it saves the signature checks, about 0.1 ms each, that a peer could cause over one connection.

import type { LRUCache } from 'lru-cache'
import { boundedCache } from '../../base/cache-bound.ts'
import type { PeerId } from '../peer-id.ts'

export type ScoreOptions = {
  /** Score at which a peer is banned; higher than an honest peer with a bug reaches. */
  limit?: number
  halfLifeMs?: number
  banMs?: number
  /** Beyond this number, the peer with the oldest incident is forgotten. */
  peersMax?: number
}

type Entry = { score: number; at: number; bannedUntil: number }

export class MisbehaviourScores {
  readonly #options: Required<ScoreOptions>
  readonly #peers: LRUCache<PeerId, Entry>

  constructor(options: ScoreOptions = {}) {
    this.#options = { limit: 8, halfLifeMs: 600_000, banMs: 600_000, peersMax: 4096, ...options }
    this.#peers = boundedCache(this.#options.peersMax)
  }

  penalise(peer: PeerId, now: number): void {
    const { limit, halfLifeMs, banMs } = this.#options
    const known = this.#peers.peek(peer) ?? { score: 0, at: now, bannedUntil: 0 }
    const score = known.score * 2 ** -((now - known.at) / halfLifeMs) + 1
    const bannedUntil = score > limit - 0.5 ? now + banMs : known.bannedUntil
    this.#peers.set(peer, { score, at: now, bannedUntil })
  }

  isBanned(peer: PeerId, now: number): boolean {
    return (this.#peers.peek(peer)?.bannedUntil ?? 0) > now
  }

  bannedCount(now: number): number {
    return [...this.#peers.values()].filter(({ bannedUntil }) => bannedUntil > now).length
  }
}
