// The clock of a simulation: it jumps from one planned action to the next.

import { Heap } from '../base/heap.ts'
import { type Random, seededRandom } from '../base/random.ts'

export class VirtualTime {
  /** In milliseconds. */
  now = 0
  readonly #heap = new Heap<() => void>()

  at(time: number, action: () => void): void {
    this.#heap.push(time, action)
  }

  run(durationMs: number): void {
    const endAt = this.now + durationMs
    while (this.runNext(endAt));
  }

  /** Runs the next action. If there is none until `endAt`, the clock goes there and the result is false. */
  protected runNext(endAt: number): boolean {
    const event = this.#heap.peek()
    if (event === undefined || event.order > endAt) {
      this.now = endAt
      return false
    }
    this.#heap.pop()
    this.now = event.order
    event.item()
    return true
  }

  /** Sets the one timer of a peer to `wakeAt`, unless it is set to an earlier time. */
  protected setWakeTimer(peer: { wakeSetAt: number }, wakeAt: number, wake: () => void): void {
    if (wakeAt >= peer.wakeSetAt) return
    peer.wakeSetAt = wakeAt
    this.at(Math.max(wakeAt, this.now), () => {
      if (peer.wakeSetAt !== wakeAt) return
      peer.wakeSetAt = Number.POSITIVE_INFINITY
      wake()
    })
  }
}

/** Gives each peer its own generator, so that a change at one peer does not affect the others. */
export function randomOfPeer(seed: number, index: number): Random {
  return seededRandom(Math.imul(seed, 0x9e3779b1) ^ Math.imul(index + 1, 0x85ebca77))
}
