// The slots for requests to the functions of a site, shared fairly among its clients. Requests beyond them wait.
//
// A burst is normal: a page may ask for a hundred answers at once, and all visitors in an office have one address.

import type { Clock } from '../../base/io/clock.ts'
import { FairShare } from '../../base/limits/fair-share.ts'

/** A request waits this long for a slot before it gets an error. */
const waitMsMax = 5000
const waitingPerPlace = 16

export class RequestQueue {
  readonly #places: FairShare
  readonly #waitingPlaces: FairShare
  readonly #clock: Clock
  /** The requests are grouped by client, the oldest first. */
  readonly #waiting = new Map<string, Set<() => void>>()

  constructor(placesMax: number, clock: Clock) {
    this.#places = new FairShare(placesMax)
    this.#waitingPlaces = new FairShare(placesMax * waitingPerPlace)
    this.#clock = clock
  }

  /** Returns true if a slot is free, or else resolves to whether one became free in time. Then call `release`. */
  acquire(client: string): true | Promise<boolean> {
    if (this.#places.acquire(client)) return true
    if (!this.#waitingPlaces.acquire(client)) return Promise.resolve(false)
    const own = this.#waiting.get(client) ?? new Set()
    this.#waiting.set(client, own)
    return new Promise(resolve => {
      const end = (hasPlace: boolean): void => {
        cancel()
        own.delete(start)
        if (own.size === 0 && this.#waiting.get(client) === own) this.#waiting.delete(client)
        this.#waitingPlaces.release(client)
        resolve(hasPlace)
      }
      const start = (): void => end(true)
      const cancel = this.#clock.after(waitMsMax, () => end(false))
      own.add(start)
    })
  }

  release(client: string): void {
    this.#places.release(client)
    for (const [next, waiting] of this.#waiting) {
      if (!this.#places.acquire(next)) continue
      // The others have their turn before this client has the next one.
      this.#waiting.delete(next)
      this.#waiting.set(next, waiting)
      const [start] = waiting
      start!()
      return
    }
  }
}
