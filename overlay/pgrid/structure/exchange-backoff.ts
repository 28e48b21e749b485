// Schedules exchanges: soon after a change, and ever less often while they have no effect.

import { backoffDelayMs } from '../../../base/backoff.ts'
import type { Random } from '../../../base/random.ts'

export class ExchangeBackoff {
  dueAt: number
  readonly #shortestMs: number
  readonly #longestMs: number
  readonly #random: Random
  /** Exchanges since the last change. */
  #exchanges = 0

  constructor(shortestMs: number, longestMs: number, random: Random, now: number) {
    this.#shortestMs = shortestMs
    this.#longestMs = longestMs
    this.#random = random
    this.dueAt = now + random.next() * shortestMs
  }

  get #gapMs(): number {
    return backoffDelayMs(this.#shortestMs, this.#exchanges, this.#longestMs)
  }

  /** There were few exchanges since the last change, so peers are still choosing their positions. */
  get isForming(): boolean {
    return this.#gapMs <= 2 * this.#shortestMs
  }

  /** An exchange continues with references of the partner only while this is true. */
  get mayContinue(): boolean {
    return this.#gapMs <= 4 * this.#shortestMs
  }

  started(now: number): void {
    this.dueAt = now + this.#gapMs * (0.75 + this.#random.next() / 2)
    this.#exchanges++
  }

  /** Call it after a change, which makes exchanges useful again. */
  reset(now: number): void {
    this.resetInterval()
    this.dueAt = Math.min(this.dueAt, now + this.#random.next() * this.#shortestMs)
  }

  resetInterval(): void {
    this.#exchanges = 0
  }
}
