// What a part of the edge says about something whose health is checked.

import type { CheckResult, Thresholds } from '../../base/health-checks/check-results.ts'
import type { TargetHealth } from './api/health.ts'

/** What one edge, or all of them, have concluded from their results. */
export type Verdict = Pick<CheckResult, 'state' | 'reason' | 'isServing'>

export interface Target {
  /** Equal at all edges. It contains everything that a result depends on. */
  readonly key: string
  readonly about: Pick<
    TargetHealth,
    'kind' | 'site' | 'domain' | 'name' | 'target' | 'check' | 'isPrivate' | 'isTunnel'
  >
  /** Targets of one group stand in for each other. */
  readonly group: string
  /** Whether the group also has a server without a check. */
  readonly hasUncheckedSpare?: boolean
  /** A verdict that every edge knows without a check. */
  readonly given?: Verdict | undefined
  /** Returns the edges that check the target. The default is three of all edges. */
  readonly observers?: () => readonly string[]
  /** The verdict while there is no observer. */
  readonly unobserved?: Verdict
  /** Whether each observer has an instance of its own, so that one healthy verdict is enough. */
  readonly isReplicated?: boolean
  /** Whether this edge checks the target for its own use, even if it is no observer. */
  readonly isAlwaysChecked?: boolean
  /** Replaces `key` in the choice of observers, which must be the same at all edges. */
  readonly observerKey?: string | undefined
  readonly pace: Pace
  /** Never rejects. Returns undefined if there is no result yet. */
  probe(context: ProbeContext): Promise<CheckResult | undefined>
}

export interface Pace extends Thresholds {
  readonly intervalS: number
  /** Replaces `intervalS` while the check uses TLS. */
  readonly tlsIntervalS?: number
  /** Pause after a failure, and until the target is healthy again. The default is `intervalS`. */
  readonly retryS?: number
}

export interface ProbeContext {
  /** Whether the target has ever been healthy without a remark. */
  readonly hasPassed: boolean
}

/** `doubted`: an observer cannot reach the target, but too few agree. */
export type Standing = 'good' | 'doubted' | 'failing'

/**
 * Returns those of the servers of one name that stay in answers. One observer can be wrong, because its own network may
 * have a fault, so it removes a server only while a better one remains.
 */
export function healthiest<Server>(
  same: readonly Server[],
  standingOf: (server: Server) => Standing,
): Server[] {
  const good = same.filter(server => standingOf(server) === 'good')
  return good.length > 0 ? good : same.filter(server => standingOf(server) === 'doubted')
}
