// Decides what to do about missing logs: how far back to read again, and when to give up.
//
// An endpoint may return a block before it has indexed its logs, or omit some. Then the sequence of the next change
// of that name jumps. First the blocks of the journal are read again, which is enough for a late index. If the logs
// are still missing, everything since the deployment is read again, at most once a day because of the cost. If they
// are missing even then, the endpoints are faulty: the newer data are kept and a fault is reported. sync-registry.ts
// carries the decisions out.

import { Fault } from '../../base/fault.ts'

const rebuildEveryMs = 24 * 3_600_000

interface RepairOptions {
  readonly onGap?: (fault: Fault) => void
  readonly blockMs?: number
}

export class Repair {
  readonly #options: RepairOptions
  #gaps = 0
  #tried: 'nothing' | 'reread' | 'rebuild' = 'nothing'
  #rebuiltAtBlock = Number.NEGATIVE_INFINITY

  constructor(options: RepairOptions) {
    this.#options = options
  }

  note(gaps: number): void {
    this.#gaps += gaps
  }

  /** Decides what to do about the gaps since the last call. */
  nextAction(height: number): 'reread' | 'rebuild' | 'none' {
    const { onGap, blockMs = 12_000 } = this.#options
    const missing = this.#gaps
    this.#gaps = 0
    if (missing === 0) return 'none'
    if (this.#tried === 'nothing') return (this.#tried = 'reread')
    if (this.#tried === 'reread' && (height - this.#rebuiltAtBlock) * blockMs >= rebuildEveryMs) {
      this.#rebuiltAtBlock = height
      return (this.#tried = 'rebuild')
    }
    const what = `Logs are missing in ${missing} places, even after reading them again.`
    const hint = 'Set other endpoints in chain.rpc: the current ones omit logs.'
    onGap?.(new Fault('bytes/malformed', what, { hint }))
    return 'none'
  }

  /** Call it when the registry has the newest block. The next gap then counts as a new problem. */
  level(): void {
    this.#tried = 'nothing'
  }
}
