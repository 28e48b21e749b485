// The time limits of the streams of an HTTP/2 connection, so that a paused video or a stalled upload fails alone.
//
// A stream may also stand still because others have their turn. That is allowed while the connection as a whole moves
// at the minimum rate.

import type { HttpLimits } from '../http-limits.ts'

/** A stream that waits for its client, with the bytes of its body so far. */
interface Waiting {
  readonly stream: number
  readonly bytes: number
}

interface WaitingResponse extends Waiting {
  /** Whether the client keeps the flow control window of this stream closed. */
  readonly isPaused: boolean
}

/** When a stream began to wait, or last made enough progress. `totalBytes` are those of the connection. */
interface Mark {
  readonly at: number
  readonly bytes: number
  readonly totalBytes: number
}

export class StreamTimeouts {
  readonly #limits: HttpLimits
  #uploads = new Map<number, Mark>()
  #responses = new Map<number, Mark>()

  constructor(limits: HttpLimits) {
    this.#limits = limits
  }

  stalledUploads(now: number, waiting: readonly Waiting[], totalBytes: number): Waiting[] {
    const { idleTimeoutMs, rateMinBytesPerS } = this.#limits
    const dueBytes = Math.max(1, (rateMinBytesPerS * idleTimeoutMs) / 1000)
    const marks = this.#uploads
    this.#uploads = new Map()
    return waiting.filter(({ stream, bytes }) => {
      let mark = marks.get(stream)
      if (mark === undefined || bytes > mark.bytes || totalBytes - mark.totalBytes >= dueBytes)
        mark = { at: now, bytes, totalBytes }
      this.#uploads.set(stream, mark)
      return now - mark.at >= idleTimeoutMs
    })
  }

  slowResponses(now: number, waiting: readonly WaitingResponse[], totalBytes: number): Waiting[] {
    const { idleTimeoutMs, rateMinBytesPerS } = this.#limits
    const marks = this.#responses
    this.#responses = new Map()
    return waiting.filter(({ stream, bytes, isPaused }) => {
      // Paused streams may hold the whole window of the connection. Their reset frees it, so the others wait for that.
      const limitMs = isPaused ? idleTimeoutMs : 2 * idleTimeoutMs
      let mark = marks.get(stream) ?? { at: now, bytes, totalBytes }
      const movedBytes = isPaused ? bytes - mark.bytes : totalBytes - mark.totalBytes
      if (movedBytes >= (rateMinBytesPerS * limitMs) / 1000) mark = { at: now, bytes, totalBytes }
      this.#responses.set(stream, mark)
      return now - mark.at >= limitMs
    })
  }
}
