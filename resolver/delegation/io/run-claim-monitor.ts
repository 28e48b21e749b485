// Runs the claim monitor: makes the look-ups that are due and reports changes.

import type { Clock } from '../../../base/io/clock.ts'
import type { Change, ClaimMonitor, SavedDelegation } from '../claim-monitor.ts'
import type { Claim, Delegation, Finding } from '../evaluate-claims.ts'

export interface MonitorRunOptions<C extends Claim> {
  readonly monitor: ClaimMonitor<C>
  readonly find: (domain: string) => Promise<Finding>
  /** Returns what an added domain is served with until its first look-up. */
  readonly assume?: (claim: C) => Delegation | undefined
  readonly clock: Clock
  readonly onChanges: (changes: readonly Change<C>[]) => void
  /** Called after each lookup, and after `onChanges`. */
  readonly onResult?: (domain: string) => void
}

export interface RunningMonitor<C extends Claim> {
  /** `saved` is the state of an earlier run; pass it in the first call. */
  claims(list: readonly C[], saved?: readonly SavedDelegation[]): void
  queried(name: string): void
  /** Looks these domains up again, because their parent has changed. */
  hurry(domains: readonly string[]): void
  /** Begins no further look-ups and ignores the results of running ones. */
  stop(): void
}

export function runClaimMonitor<C extends Claim>(options: MonitorRunOptions<C>): RunningMonitor<C> {
  const { monitor, find, assume = () => undefined, clock, onChanges, onResult } = options
  let cancel = (): void => {}
  let isStopped = false
  const report = (changes: readonly Change<C>[]): void => {
    if (changes.length > 0) onChanges(changes)
    startDue()
  }
  const runLookup = async (domain: string): Promise<void> => {
    const finding = await find(domain)
    if (isStopped) return
    report(monitor.finish(domain, finding, clock.now()))
    onResult?.(domain)
  }
  const startDue = (): void => {
    if (isStopped) return
    cancel()
    for (const domain of monitor.takeDue(clock.now())) void runLookup(domain)
    const wakeAt = monitor.wakeAt()
    if (wakeAt !== Number.POSITIVE_INFINITY) cancel = clock.after(wakeAt - clock.now(), startDue)
  }
  return {
    claims(list, saved = []) {
      const now = clock.now()
      report([
        ...monitor.setClaims(list, now),
        ...monitor.restore(saved, now),
        ...monitor.confirmAdded(assume, now),
      ])
    },
    queried(name) {
      if (monitor.requested(name, clock.now())) startDue()
    },
    hurry(domains) {
      if (domains.length === 0 || isStopped) return
      for (const domain of domains) monitor.hurry(domain, clock.now())
      // The caller may be in the middle of changing the zones that a look-up reads.
      cancel()
      cancel = clock.after(0, startDue)
    },
    stop() {
      isStopped = true
      cancel()
    },
  }
}
