// Logs the faults of reading the chain. A lasting one is repeated seldom, because every round fails with it.

import type { Fault } from '../../base/fault.ts'
import type { Log } from '../../base/io/log.ts'

/** A fault that returns after a recovery is logged sooner than one that lasts. */
const repeatMs = { lasting: 600_000, returning: 60_000 }

export interface FaultLog {
  onFault(fault: Fault): void
  /** Call it after each round that succeeded. */
  onRead(): void
}

export function createFaultLog(log: Pick<Log, 'warn' | 'info'>, now: () => number): FaultLog {
  /** Keyed by fault code, because messages contain block numbers and waiting times. */
  const logged = new Map<string, { readonly at: number; pauseMs: number }>()
  let isRecoveryDue = false
  return {
    onFault({ code, message: what, hint }) {
      const last = logged.get(code)
      if (last !== undefined && now() < last.at + last.pauseMs) return
      logged.set(code, { at: now(), pauseMs: repeatMs.lasting })
      const isOfChain = code.startsWith('chain/')
      isRecoveryDue ||= isOfChain
      log.warn({ code, what, hint }, isOfChain ? 'reading the chain failed' : 'updating the registry failed')
    },
    onRead() {
      if (!isRecoveryDue) return
      log.info('reading the chain works again')
      for (const last of logged.values()) last.pauseMs = repeatMs.returning
      isRecoveryDue = false
    },
  }
}
