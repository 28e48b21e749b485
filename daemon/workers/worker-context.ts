// What every part of a worker receives.

import type { Link } from '../../base/io/threads/link.ts'
import type { EdgeContext } from '../../services/edge-context.ts'

/** The log and the meter report to the main thread. The stack unwinds after the last response. */
export interface WorkerContext extends EdgeContext {
  /** Link to the main thread. */
  readonly link: Link
  readonly threadCount: () => number
  /**
   * Registers a function that sends what its part has counted. It runs each second, when the main thread collects
   * the counters, and at the end.
   */
  readonly onReport: (report: () => void) => void
}
