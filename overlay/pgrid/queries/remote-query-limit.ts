// Limits the open queries of other peers, so that there is always room for this peer's own queries.

import type { PeerId } from '../../peer-id.ts'

/** Allows a busy neighbour 100 queries per second that each stay open for a second. */
const perPeerMax = 128

export class RemoteQueryLimit {
  readonly #max: number
  readonly #open = new Map<PeerId, number>()
  #total = 0

  /** Other peers can use three quarters of `openQueriesMax`. */
  constructor(openQueriesMax: number) {
    this.#max = (openQueriesMax * 3) / 4
  }

  /** Returns false if there is no room. Otherwise `leave` must follow. */
  enter(peer: PeerId): boolean {
    const open = this.#open.get(peer) ?? 0
    if (open >= perPeerMax || this.#total >= this.#max) return false
    this.#open.set(peer, open + 1)
    this.#total++
    return true
  }

  leave(peer: PeerId): void {
    const open = (this.#open.get(peer) ?? 1) - 1
    if (open > 0) this.#open.set(peer, open)
    else this.#open.delete(peer)
    this.#total--
  }
}
