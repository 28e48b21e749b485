// The number of queries in each of the last seconds, ten minutes and days, for the charts of the resolver's page.

import type { InferOutput } from 'valibot'
import { type dayCounts, type stepCounts, stepMs, stepsPerDay } from '../api/history.ts'
import type { QueryResult } from './query-outcome.ts'

/** Counts for one day, such as `2026-12-24`, in the local time zone. */
type DayCounts = InferOutput<typeof dayCounts>
type StepCounts = InferOutput<typeof stepCounts>

/** Oldest first. */
export interface SavedCounts {
  readonly days: readonly DayCounts[]
  readonly steps: readonly StepCounts[]
}

const secondsKept = 300
const daysMax = 90

export function dayOf(at: number): string {
  return new Date(at - 60_000 * new Date(at).getTimezoneOffset()).toISOString().slice(0, 10)
}

/** All times are those of the system clock, in ms. */
export class CountsOverTime {
  readonly #days: Map<string, DayCounts>
  readonly #steps: Map<number, StepCounts>
  readonly #perSecond = new Uint32Array(secondsKept)
  #second = 0
  #minute = -1
  #day!: DayCounts
  #step!: StepCounts

  constructor({ days, steps }: SavedCounts) {
    this.#days = new Map(days.map(counts => [counts.day, counts]))
    this.#steps = new Map(steps.map(counts => [counts.at, counts]))
  }

  count(result: QueryResult, at: number): void {
    this.#advance(at)
    this.#perSecond[this.#second % secondsKept]!++
    this.#day.queries++
    this.#step.queries++
    if (result === 'failed') {
      this.#day.failed++
      this.#step.failed = (this.#step.failed ?? 0) + 1
    }
    if (result !== 'blocked') return
    this.#day.blocked++
    this.#step.blocked++
  }

  /** Returns all steps of the last 24 hours, also the empty ones. */
  read(now: number): SavedCounts {
    this.#advance(now)
    const steps = Array.from({ length: stepsPerDay }, (_, i) => {
      const at = this.#step.at - (stepsPerDay - 1 - i) * stepMs
      return this.#steps.get(at) ?? { at, queries: 0, blocked: 0 }
    })
    return { days: [...this.#days.values()], steps }
  }

  /** Omits empty steps. Keeps those in the future, because a machine without a battery starts with an old time. */
  saved(): SavedCounts {
    const steps = [...this.#steps.values()].filter(({ queries }) => queries > 0)
    return { days: [...this.#days.values()], steps }
  }

  /** The newest second comes last. The current one is incomplete, and left out. */
  perSecond(now: number): number[] {
    this.#advance(now)
    return Array.from(
      { length: secondsKept - 1 },
      (_, i) => this.#perSecond[(this.#second + 1 + i) % secondsKept]!,
    )
  }

  #advance(at: number): void {
    const second = Math.floor(at / 1000)
    // A clock that was set back continues in the latest second.
    for (let left = Math.min(second - this.#second, secondsKept); left > 0; left--)
      this.#perSecond[(second - left + 1) % secondsKept] = 0
    this.#second = Math.max(this.#second, second)
    const minute = Math.floor(second / 60)
    if (minute === this.#minute) return
    this.#minute = minute
    const day = dayOf(at)
    const stepAt = at - (at % stepMs)
    this.#day = findOrAdd(this.#days, day, { day, queries: 0, blocked: 0, failed: 0 }, daysMax)
    this.#step = findOrAdd(this.#steps, stepAt, { at: stepAt, queries: 0, blocked: 0 }, stepsPerDay)
  }
}

function findOrAdd<Key, Counts>(all: Map<Key, Counts>, key: Key, empty: Counts, sizeMax: number): Counts {
  if (!all.has(key)) all.set(key, empty)
  if (all.size > sizeMax) all.delete(all.keys().next().value!)
  return all.get(key) ?? empty
}
