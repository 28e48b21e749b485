// Which servers of an origin this edge can use. All its threads share that.

import type { Notes } from '../../base/io/threads/notes.ts'
import type { OriginCheck } from './check-origin.ts'

/** An edge may have stopped checking a server, so older results are ignored. */
const resultLastsMs = 300_000

export class ServerState {
  readonly #notes: Notes
  /** Name of the time at which the last check began. */
  readonly #checked: string
  /** Name of the start of the request that decided the state. The time is negative for an unhealthy server. */
  readonly #known: string
  /** Name of the number of results in a row that contradict the state. */
  readonly #streak: string

  /** `index` is the place of the server in its origin. */
  constructor(notes: Notes, index: number) {
    this.#notes = notes
    this.#checked = `checked ${index}`
    this.#known = `known ${index}`
    this.#streak = `streak ${index}`
  }

  get isHealthy(): boolean {
    return this.#notes.get(this.#known) >= 0
  }

  isFailingAt(now: number): boolean {
    return !this.isHealthy && now - this.checkedAt < resultLastsMs
  }

  get checkedAt(): number {
    return this.#notes.get(this.#checked)
  }

  set checkedAt(at: number) {
    this.#notes.set(this.#checked, at)
  }

  /** A request that began at `at` counts unless a later one has decided. */
  set(isHealthy: boolean, at: number): void {
    if (at < Math.abs(this.#notes.get(this.#known))) return
    this.#notes.set(this.#known, isHealthy ? at : -at)
    this.#notes.set(this.#streak, 0)
  }

  addResult(hasPassed: boolean, beganAt: number, check: OriginCheck): void {
    const needed = hasPassed ? (check.successes ?? 1) : (check.failures ?? (check.isDefault ? 2 : 1))
    const streak = this.#notes.get(this.#streak) + 1
    if (hasPassed === this.isHealthy || streak >= needed) this.set(hasPassed, beganAt)
    else this.#notes.set(this.#streak, streak)
  }
}
