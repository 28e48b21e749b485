// What the admin interface knows of its edge: the phase, and the status once there is one.

import type { EdgeStatus } from '../../base/api/edge.ts'
import type { TargetHealth } from '../../services/health/api/health.ts'
import type { TrafficMetrics } from '../../services/usage/traffic-metrics.ts'

export interface Lifecycle {
  phase: 'starting' | 'serving' | 'stopping'
  /** Set once all parts are running. */
  status: (() => EdgeStatus) | undefined
  findVisitorProblem?: () => Promise<string | undefined>
  targets?: () => readonly TargetHealth[]
  traffic?: TrafficMetrics
  /** Brings the counters of the other threads up to date. Resolves to whether those threads answer. */
  collect?: (waitMs?: number) => Promise<boolean>
}
