// Decides what to do about missing logs: how far back to read again, and when to give up.
//
// An endpoint may return a block before it has indexed its logs, or omit some. Then the sequence of the next change
// of that name jumps. First the blocks of the journal are read again, which is enough for a late index. If the logs
// are still missing, everything since the deployment is read again, at most once a day because of the cost. If they
// are missing even then, the endpoints are faulty: the newer data are kept and a fault is reported. sync-registry.ts
// carries the decisions out.

import { Fault } from '../../base/fault.ts'

export type RepairAction = 'reread' | 'rebuild' | 'none'

const rebuildEveryMs = 24 * 3_600_000

interface RepairOptions {
  readonly onGap?: (fault: Fault) => void
  readonly blockMs?: number
}

export interface Repair {
  note(gaps: number): void
  /** Decides what to do about the gaps since the last call. */
  nextAction(height: number): RepairAction
  /** Call it when the registry has the newest block. The next gap then counts as a new problem. */
  level(): void
}

export function createRepair({ onGap, blockMs = 12_000 }: RepairOptions): Repair {
  let gaps = 0
  let tried: 'nothing' | 'reread' | 'rebuild' = 'nothing'
  let rebuiltAtBlock = Number.NEGATIVE_INFINITY
  return {
    note(count) {
      gaps += count
    },
    nextAction(height) {
      if (gaps === 0) return 'none'
      const missing = gaps
      gaps = 0
      if (tried === 'nothing') {
        tried = 'reread'
        return 'reread'
      }
      if (tried === 'reread' && (height - rebuiltAtBlock) * blockMs >= rebuildEveryMs) {
        tried = 'rebuild'
        rebuiltAtBlock = height
        return 'rebuild'
      }
      const what = `Logs are missing in ${missing} places, also after reading them again.`
      const hint = 'Set other endpoints with --chain.rpc: the present ones omit logs.'
      onGap?.(new Fault('bytes/malformed', what, { hint }))
      return 'none'
    },
    level() {
      tried = 'nothing'
    },
  }
}
