// Detects replayed frames.
//
// Each frame carries a stamp that increases with every frame of its sender and is never below the sender's
// clock in ms, so it also increases across restarts. The last stamps of each sender are remembered (the window
// of RFC 4303 §3.4.3, as a list, because stamps have gaps); a frame whose stamp is in the window or below it is
// a copy. A refutation or a restart raises the incarnation and starts a new window, so a clock that is set back
// locks nobody out. The first frame of a sender must not be older than this peer's start minus `forgetMs`;
// clocks need no better agreement. Rejected: a handshake per pair, which would add a round trip and state for
// thousands of unknown senders.

import type { PeerId } from '../peer-id.ts'

/** Number of frames of one sender that can arrive out of order. */
const windowSize = 8

type Window = { readonly incarnation: number; readonly stamps: number[] }

export class ReplayProtection {
  readonly #windows = new Map<PeerId, Window>()
  readonly #floor: number

  constructor(floor: number) {
    this.#floor = floor
  }

  /** Remembers fresh stamps. An `old` stamp is from an earlier incarnation, or from before the first remembered one. */
  check(id: PeerId, incarnation: number, stamp: number): 'fresh' | 'old' | 'replayed' {
    if (stamp < this.#floor) return 'old'
    const window = this.#windows.get(id)
    if (window && incarnation < window.incarnation) return 'old'
    if (!window || incarnation > window.incarnation) {
      this.#windows.set(id, { incarnation, stamps: [stamp] })
      return 'fresh'
    }
    const { stamps } = window
    if (stamps.includes(stamp)) return 'replayed'
    if (stamps.length < windowSize) {
      stamps.push(stamp)
      return 'fresh'
    }
    const least = stamps.indexOf(Math.min(...stamps))
    if (stamp < stamps[least]!) return 'replayed'
    stamps[least] = stamp
    return 'fresh'
  }

  forget(id: PeerId): void {
    this.#windows.delete(id)
  }
}
