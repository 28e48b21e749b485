// The slots for requests to the functions of a site, shared fairly among its clients. Requests beyond them wait.
//
// A burst is normal: a page may ask for a hundred answers at once, and all visitors in an office have one address.
// The caller bounds the number of waiting requests.

import type { Clock } from '../../base/io/clock.ts'
import { FairShare } from '../../base/limits/fair-share.ts'

export class RequestQueue {
  readonly #slots: FairShare
  readonly #waitMsMax: number
  readonly #clock: Clock
  /** The requests are grouped by client, the oldest first. */
  readonly #waiting = new Map<string, Set<() => void>>()

  constructor(slotsMax: number, waitMsMax: number, clock: Clock) {
    this.#slots = new FairShare(slotsMax)
    this.#waitMsMax = waitMsMax
    this.#clock = clock
  }

  /** Returns true if a slot is free, or else resolves to whether one became free in time. Then call `release`. */
  acquire(client: string): true | Promise<boolean> {
    if (this.#slots.acquire(client)) return true
    const own = this.#waiting.get(client) ?? new Set()
    this.#waiting.set(client, own)
    return new Promise(resolve => {
      const end = (hasSlot: boolean): void => {
        cancel()
        own.delete(start)
        if (own.size === 0 && this.#waiting.get(client) === own) this.#waiting.delete(client)
        resolve(hasSlot)
      }
      const start = (): void => end(true)
      const cancel = this.#clock.after(this.#waitMsMax, () => end(false))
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
