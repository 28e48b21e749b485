// Tells a runaway process from a busy one. CPU time can be measured only for the process, not for each request.
//
// A busy process still answers requests, or the edge's probe. An endless loop blocks its only thread.

export interface CpuLimits {
  /** CPU time that one request may use without yielding. */
  readonly blockingMs: number
  /** Timeout until a response begins. */
  readonly answerMs: number
  /** CPU time per second for streams and background work; Infinity without a limit. */
  readonly streamMsPerS: number
}

/** Less CPU time without an answer is not worth a probe. */
const suspectMs = 50
const blockedMs = 200
/** As much as Cloudflare gives one request by default. */
const streamBurstMs = 30_000

export class CpuWatch {
  readonly #limits: CpuLimits
  /** CPU time since the process last answered a request or a probe. */
  #silentCpuMs = 0
  #suspectForMs = 0
  /** Most requests and background tasks among which `#silentCpuMs` was divided. */
  #tasks = 1
  /** CPU time above `streamMsPerS` since the last response. */
  #streamMs = 0

  constructor(limits: CpuLimits) {
    this.#limits = limits
  }

  get needsProbe(): boolean {
    return this.#silentCpuMs >= suspectMs
  }

  get isBlocked(): boolean {
    return this.#suspectForMs >= blockedMs
  }

  probeAnswered(): void {
    this.#silentCpuMs = 0
    this.#suspectForMs = 0
    this.#tasks = 1
  }

  requestAnswered(): void {
    this.probeAnswered()
    this.#streamMs = 0
  }

  /** Adds a measurement. Returns what the process did if it is a runaway. */
  add(cpuMs: number, elapsedMs: number, tasks: number): string | undefined {
    const { blockingMs, answerMs, streamMsPerS } = this.#limits
    if (this.needsProbe) this.#suspectForMs += elapsedMs
    this.#silentCpuMs += cpuMs
    this.#tasks = Math.max(this.#tasks, tasks)
    this.#streamMs = Math.max(0, this.#streamMs + cpuMs - (streamMsPerS * Math.max(1, elapsedMs)) / 1000)
    if (this.#streamMs > Math.max(streamBurstMs, blockingMs))
      return `kept using more than ${streamMsPerS} ms of CPU time per second without a new request`
    if (!this.isBlocked) return undefined
    if (this.#silentCpuMs > blockingMs * this.#tasks)
      return `used more than ${blockingMs} ms of CPU time for one request without yielding`
    // On a busy machine, a loop takes minutes to reach its limit. By now all its requests have timed out.
    if (cpuMs > 0 && this.#suspectForMs > Math.max(answerMs, blockingMs))
      return `used CPU time for ${answerMs} ms without answering`
    return undefined
  }
}
