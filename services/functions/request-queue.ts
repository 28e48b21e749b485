// The slots for requests to the functions of a site, shared fairly among its clients. Requests beyond them wait.
//
// A burst is normal: a page may ask for a hundred answers at once, and all visitors in an office have one address.

import type { Clock } from '../../base/io/clock.ts'
import { FairShare } from '../../base/limits/fair-share.ts'

/** A request waits this long for a slot before it gets an error. */
const waitMsMax = 5000
const waitingPerSlot = 16

export class RequestQueue {
  readonly #slots: FairShare
  readonly #waitingSlots: FairShare
  readonly #clock: Clock
  /** The requests are grouped by client, the oldest first. */
  readonly #waiting = new Map<string, Set<() => void>>()

  constructor(slotsMax: number, clock: Clock) {
    this.#slots = new FairShare(slotsMax)
    this.#waitingSlots = new FairShare(slotsMax * waitingPerSlot)
    this.#clock = clock
  }

  /** Returns true if a slot is free, or else resolves to whether one became free in time. Then call `release`. */
  acquire(client: string): true | Promise<boolean> {
    if (this.#slots.acquire(client)) return true
    if (!this.#waitingSlots.acquire(client)) return Promise.resolve(false)
    const own = this.#waiting.get(client) ?? new Set()
    this.#waiting.set(client, own)
    return new Promise(resolve => {
      const end = (hasSlot: boolean): void => {
        cancel()
        own.delete(start)
        if (own.size === 0 && this.#waiting.get(client) === own) this.#waiting.delete(client)
        this.#waitingSlots.release(client)
        resolve(hasSlot)
      }
      const start = (): void => end(true)
      const cancel = this.#clock.after(waitMsMax, () => end(false))
      own.add(start)
    })
  }

  release(client: string): void {
    this.#slots.release(client)
    for (const [next, waiting] of this.#waiting) {
      if (!this.#slots.acquire(next)) continue
      // The others have their turn before this client has the next one.
      this.#waiting.delete(next)
      this.#waiting.set(next, waiting)
      const [start] = waiting
      start!()
      return
    }
  }
}
