// Decides when an edge copies its values to their new replicas: some seconds after a change, because edges that restart
// come back. Nothing is copied while nothing changes.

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
  #delayMs = copyDelayMs
  #hasEnded = false

  /** `copy` returns whether all replicas have all values. */
  constructor(clock: Clock, copy: () => Promise<boolean>, onBug: (error: unknown) => void) {
    this.#clock = clock
    this.#copy = copy
    this.#onBug = onBug
  }

  changed(): void {
    if (this.#delayMs > copyDelayMs) {
      this.#cancel?.()
      this.#cancel = undefined
      this.#delayMs = copyDelayMs
    }
    this.#wait()
  }

  [Symbol.dispose](): void {
    this.#hasEnded = true
    this.#cancel?.()
  }

  #wait(): void {
    if (!this.#hasEnded) this.#cancel ??= this.#clock.after(this.#delayMs, () => void this.#run())
  }

  async #run(): Promise<void> {
    this.#cancel = undefined
    try {
      if (await this.#copy().catch(withoutFault)) return
      this.#delayMs = Math.min(2 * this.#delayMs, copyDelayMsMax)
      this.#wait()
    } catch (error) {
      if (!this.#hasEnded) this.#onBug(error)
    }
  }
}
