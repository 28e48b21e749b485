// Decides when an edge copies its values to their new replicas: some seconds after a change, because edges that restart
// come back. Nothing is copied while nothing changes.

import { backoffDelayMs } from '../../base/backoff.ts'
import { withoutFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'

export const copyDelayMs = 5000
/** Cap on the exponential backoff while an edge rejects the values or does not answer. */
const copyDelayMsMax = 600_000

export class CopySchedule {
  readonly #clock: Clock
  readonly #copy: () => Promise<boolean>
  readonly #onBug: (error: unknown) => void
  #cancel: (() => void) | undefined
  #failures = 0
  #hasEnded = false

  /** `copy` returns whether all replicas have all values. */
  constructor(clock: Clock, copy: () => Promise<boolean>, onBug: (error: unknown) => void) {
    this.#clock = clock
    this.#copy = copy
    this.#onBug = onBug
  }

  changed(): void {
    if (this.#failures > 0) {
      this.#cancel?.()
      this.#cancel = undefined
      this.#failures = 0
    }
    this.#wait()
  }

  [Symbol.dispose](): void {
    this.#hasEnded = true
    this.#cancel?.()
  }

  #wait(): void {
    const delayMs = backoffDelayMs(copyDelayMs, this.#failures, copyDelayMsMax)
    if (!this.#hasEnded) this.#cancel ??= this.#clock.after(delayMs, () => void this.#run())
  }

  async #run(): Promise<void> {
    this.#cancel = undefined
    try {
      if (await this.#copy().catch(withoutFault)) return
      this.#failures++
      this.#wait()
    } catch (error) {
      if (!this.#hasEnded) this.#onBug(error)
    }
  }
}
