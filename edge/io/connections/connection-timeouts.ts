// The time limits of one connection. The server checks them at intervals.
//
// Header fields must arrive within one limit, however their bytes are spread (slowloris). A request body may take any
// time, as long as bytes keep arriving. A response must be read at a minimum rate, because single bytes would look like
// progress (slow read).

import type { HttpLimits } from '../http-limits.ts'

/**
 * `closing`: the client has closed its side and may be gone. Bytes that it still acknowledges show that it is not.
 */
export type Phase = 'head' | 'body' | 'response' | 'closing' | 'idle'

/** Says which side keeps the connection waiting, and how many bytes have passed. */
export interface Progress {
  /** The handler waits for more of a request body. */
  readonly awaitsBody: boolean
  readonly receivedBytes: number
  /** Part of a response waits until the client reads. */
  readonly awaitsReader: boolean
  readonly sentBytes: number
}

interface Measurement {
  readonly at: number
  readonly bytes: number
}

export class ConnectionTimeouts {
  readonly #limits: HttpLimits
  #phase: Phase = 'head'
  #since: number
  #sentBytes = 0
  #upload: Measurement | undefined
  #download: Measurement | undefined
  #isSlowUpload = false

  constructor(limits: HttpLimits, now: number) {
    this.#limits = limits
    this.#since = now
  }

  /** When the present phase began. */
  get since(): number {
    return this.#since
  }

  /** Whether the present request body arrives below the minimum rate. */
  get isSlowUpload(): boolean {
    return this.#phase === 'body' && this.#isSlowUpload
  }

  /** Starts a phase at `now`. No effect if it is the present one. */
  enter(phase: Phase, now: number): void {
    if (phase === this.#phase) return
    this.#phase = phase
    this.#since = now
    this.#isSlowUpload = false
  }

  /** HTTP/2 only samples its phase, and most requests begin and end between two samples. */
  restartIdleTime(now: number): void {
    if (this.#phase === 'idle') this.#since = now
  }

  /** The limit that is exceeded, if any. */
  exceeded(now: number, progress: Progress): Phase | 'rate' | undefined {
    const { headTimeoutMs, bodyTimeoutMs, keepAliveMs, lingerMs } = this.#limits
    if (this.#phase === 'closing' && progress.sentBytes !== this.#sentBytes) this.#since = now
    this.#sentBytes = progress.sentBytes
    const limitMs = {
      head: headTimeoutMs,
      body: bodyTimeoutMs,
      idle: keepAliveMs,
      closing: lingerMs,
      response: Number.POSITIVE_INFINITY,
    }[this.#phase]
    if (now - this.#since > limitMs) {
      this.#since = now
      return this.#phase
    }
    if (this.#isUploadStalled(now, progress)) return 'body'
    return this.#isReaderSlow(now, progress) ? 'rate' : undefined
  }

  #isUploadStalled(now: number, { awaitsBody, receivedBytes }: Progress): boolean {
    const { idleTimeoutMs, rateMinBytesPerS } = this.#limits
    const before = this.#upload
    if (!awaitsBody) this.#upload = undefined
    else if (before === undefined) this.#upload = { at: now, bytes: receivedBytes }
    else if (now - before.at >= idleTimeoutMs) {
      const rate = bytesPerS(before, { at: now, bytes: receivedBytes })
      this.#upload = { at: now, bytes: receivedBytes }
      this.#isSlowUpload = rate < rateMinBytesPerS
      return rate === 0
    }
    return false
  }

  #isReaderSlow(now: number, { awaitsReader, sentBytes }: Progress): boolean {
    const { idleTimeoutMs, rateMinBytesPerS } = this.#limits
    const before = this.#download
    if (!awaitsReader) this.#download = undefined
    else if (before === undefined) this.#download = { at: now, bytes: sentBytes }
    else if (now - before.at >= idleTimeoutMs) {
      this.#download = { at: now, bytes: sentBytes }
      return bytesPerS(before, this.#download) < rateMinBytesPerS
    }
    return false
  }
}

/** The metric of a limit that was exceeded. */
export function counterOf(limit: Phase | 'rate'): string {
  return limit === 'idle' ? 'http.idle' : limit === 'closing' ? 'http.left' : 'http.slow'
}

function bytesPerS(from: Measurement, to: Measurement): number {
  return ((to.bytes - from.bytes) * 1000) / (to.at - from.at)
}
