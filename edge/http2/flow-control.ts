// The flow control window of a stream or a connection: how many bytes the client may still send (RFC 9113 §6.9).
//
// The window is reopened once half of it was consumed. A frame for each chunk would cost more, and a window that is
// reopened only when it is empty makes the sender wait for a round trip.

/** Detects that a window, and not the reader or the network, limits a stream. The rule is that of Chromium's QUIC. */
export class Pace {
  #reopenedAt = Number.NEGATIVE_INFINITY

  /** Call this whenever half of the window has been consumed. */
  isLimited(now: number, roundTripMs: number): boolean {
    const tookMs = now - this.#reopenedAt
    this.#reopenedAt = now
    return tookMs < 2 * roundTripMs
  }
}

export class FlowWindow extends Pace {
  #windowBytes: number
  #remaining: number
  #consumed = 0

  constructor(windowBytes: number) {
    super()
    this.#windowBytes = windowBytes
    this.#remaining = windowBytes
  }

  /** Returns false, without effect, if the client sent more than allowed. */
  take(bytes: number): boolean {
    if (bytes > this.#remaining) return false
    this.#remaining -= bytes
    return true
  }

  /** Counts consumed bytes. Returns by how much to open the window now, or 0. */
  consume(bytes: number): number {
    this.#consumed += bytes
    if (this.#consumed * 2 < this.#windowBytes) return 0
    const more = this.#consumed
    this.#remaining += more
    this.#consumed = 0
    return more
  }

  /** Doubles the window, up to `bytesMax`. Returns by how much to open it. */
  grow(bytesMax: number): number {
    const more = Math.max(0, Math.min(this.#windowBytes, Math.floor(bytesMax) - this.#windowBytes))
    this.#windowBytes += more
    this.#remaining += more
    return more
  }
}
