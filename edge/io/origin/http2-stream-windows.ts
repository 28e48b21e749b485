// The flow control window of the responses on one HTTP/2 connection to an origin.
//
// node:http2 has one setting for all streams, and a paused stream keeps a whole window in memory. So the streams share
// a budget, and a new stream for which it does not suffice takes the window back to its first size.

import type { ClientHttp2Session } from 'node:http2'
import { Pace } from '../../http2/flow-control.ts'

export const firstWindowBytes = 256 * 1024
const budgetBytes = 8 * 1024 * 1024

export class StreamWindows {
  readonly #session: ClientHttp2Session
  #bytes = firstWindowBytes
  #streams = 0
  #roundTripMs = 0

  constructor(session: ClientHttp2Session) {
    this.#session = session
    const openedAt = performance.now()
    session.once('localSettings', () => (this.#roundTripMs = performance.now() - openedAt))
  }

  /** Call this for each request. Returns the function that counts the consumed bytes of its response. */
  open(ended: Promise<void>): (bytes: number) => void {
    if (++this.#streams === 1 || this.#streams * this.#bytes > budgetBytes) this.#resize(firstWindowBytes)
    void ended.then(() => this.#streams--)
    const pace = new Pace()
    let consumedBytes = 0
    return bytes => {
      if ((consumedBytes += bytes) < this.#bytes / 2) return
      consumedBytes = 0
      // node:http2 ends a session with more than ten unacknowledged settings.
      if (!pace.isLimited(performance.now(), this.#roundTripMs) || this.#session.pendingSettingsAck) return
      this.#resize(Math.max(this.#bytes, Math.min(4 * this.#bytes, Math.floor(budgetBytes / this.#streams))))
    }
  }

  #resize(bytes: number): void {
    if (bytes === this.#bytes || this.#session.destroyed) return
    this.#bytes = bytes
    this.#session.settings({ initialWindowSize: bytes })
  }
}
