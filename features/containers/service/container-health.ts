// The health of one service, by the rules of HEALTHCHECK in Docker's reference of the Dockerfile.

import type { HealthCheck } from './sealed-services.ts'

/** Docker's default for `start_interval`. */
const startIntervalMs = 5000

/** Health of a container during one run. */
export class ContainerHealth {
  state: 'starting' | 'healthy' | 'unhealthy' = 'starting'
  readonly check: HealthCheck
  /** Time of the next check. */
  dueAt: number
  readonly #startedAt: number
  #failures = 0
  /** Time before which failures do not count. */
  #countsAt: number

  constructor(check: HealthCheck, now: number) {
    this.check = check
    this.#startedAt = this.dueAt = now
    this.#countsAt = now + (check.startMs || check.intervalMs)
  }

  add(hasPassed: boolean, now: number): void {
    const { intervalMs, retries } = this.check
    if (hasPassed) [this.state, this.#failures, this.#countsAt] = ['healthy', 0, now]
    else if (now >= this.#countsAt) {
      this.#countsAt = now + intervalMs
      if (++this.#failures >= Math.max(1, retries)) this.state = 'unhealthy'
    }
    this.dueAt = now + intervalMs
    if (this.state !== 'starting') return
    // Visitors and dependent services wait for the first success, so it is sought early, also without a start period.
    const pauseMs = this.check.startIntervalMs ?? Math.min(startIntervalMs, (now - this.#startedAt) / 2)
    this.dueAt = Math.min(now + pauseMs, this.#countsAt)
  }
}
