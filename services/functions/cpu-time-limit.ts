// Limits the CPU time of a process that answers many requests at once: it can be measured for the process only.
//
// Each request adds its share, up to a reserve. Honest functions never use up the reserve; an endless loop does so
// within a second or two, and then the process ends.

export interface CpuLimits {
  /** A request may use this much CPU time on average. */
  readonly requestMs: number
  /** A site may use at most this much CPU time at once. */
  readonly reserveMs: number
}

export class CpuBudget {
  readonly #limits: CpuLimits
  #leftMs: number
  #usedMs: number

  /** `usedMs` is what the process used for its start. */
  constructor(limits: CpuLimits, usedMs: number) {
    this.#limits = limits
    this.#leftMs = limits.reserveMs
    this.#usedMs = usedMs
  }

  addRequest(): void {
    this.#leftMs = Math.min(this.#limits.reserveMs, this.#leftMs + this.#limits.requestMs)
  }

  /**
   * `usedMs` is the total of the process. Returns what is new, and whether the limit is exceeded. Long responses and
   * WebSockets get the share of a request for each second.
   */
  update(usedMs: number, elapsedMs: number): { readonly newMs: number; readonly isExceeded: boolean } {
    const newMs = Math.max(0, usedMs - this.#usedMs)
    const { requestMs, reserveMs } = this.#limits
    this.#leftMs = Math.min(reserveMs, this.#leftMs + (requestMs * elapsedMs) / 1000)
    this.#usedMs = Math.max(this.#usedMs, usedMs)
    this.#leftMs -= newMs
    return { newMs, isExceeded: this.#leftMs < 0 }
  }
}
