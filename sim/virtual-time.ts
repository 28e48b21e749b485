// The clock of a simulation: it jumps from one planned action to the next.

import { Heap } from '../base/heap.ts'

export class VirtualTime {
  /** The unit is milliseconds. */
  now = 0
  readonly #heap = new Heap<() => void>()

  at(time: number, action: () => void): void {
    this.#heap.push(time, action)
  }

  run(durationMs: number): void {
    const endAt = this.now + durationMs
    for (let event = this.#heap.peek(); event && event.order <= endAt; event = this.#heap.peek()) {
      this.#heap.pop()
      this.now = event.order
      event.item()
    }
    this.now = endAt
  }
}
