// The slots for requests to the functions of a site, shared fairly among its clients. Requests beyond them wait.
//
// A burst is normal: a page may ask for a hundred answers at once, and all visitors in an office have one address.
// The caller bounds the number of waiting requests.

import type { Clock } from '../../../base/io/clock.ts'
import type { SharedFairShare } from '../../../base/io/threads/joint-fair-share.ts'

export class RequestQueue {
  readonly #slots: SharedFairShare
  readonly #waitMsMax: number
  readonly #clock: Clock
  /** Waiting requests by client, oldest first. */
  readonly #waiting = new Map<string, Set<(hasSlot: boolean) => void>>()

  constructor(slots: SharedFairShare, waitMsMax: number, clock: Clock) {
    this.#slots = slots
    this.#waitMsMax = waitMsMax
    this.#clock = clock
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0
  }

  /** Returns true if a slot is free, or else resolves to whether one became free in time. Then call `release`. */
  acquire(client: string): true | Promise<boolean> {
    if (this.#slots.acquire(client)) return true
    const own = this.#waiting.getOrInsert(client, new Set())
    return new Promise(resolve => {
      const end = (hasSlot: boolean): void => {
        cancel()
        own.delete(end)
        if (own.size === 0 && this.#waiting.get(client) === own) this.#waiting.delete(client)
        resolve(hasSlot)
      }
      const cancel = this.#clock.after(this.#waitMsMax, () => end(false))
      own.add(end)
    })
  }

  release(client: string): void {
    this.#slots.release(client)
    this.#admitNext()
  }

  /** Hands out the slots that other threads have freed. */
  admitWaiting(): void {
    while (this.#admitNext());
  }

  /** Ends all waits without a slot. */
  dismiss(): void {
    for (const waiting of this.#waiting.values()) for (const end of waiting) end(false)
  }

  #admitNext(): boolean {
    for (const [next, waiting] of this.#waiting) {
      if (!this.#slots.acquire(next)) continue
      // Round-robin: this client moves to the back of the queue.
      this.#waiting.delete(next)
      this.#waiting.set(next, waiting)
      const [end] = waiting
      end!(true)
      return true
    }
    return false
  }
}
