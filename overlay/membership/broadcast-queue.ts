// Queue of updates that are piggybacked on outgoing frames (SWIM §4.1).
//
// Each update is sent at most λ·ceil(ln(n + 1)) times, and the update sent least often goes first, so new
// updates overtake old ones. There is one bucket per number of transmissions, so a frame reads only the updates
// that it takes. A newer update about a member replaces the older one, which bounds the queue by the number of
// members. Rejected: separate gossip messages (memberlist), which cost packets to save probe periods.

import type { PeerId } from '../peer-id.ts'

export class BroadcastQueue<Item extends { readonly id: PeerId }> {
  /** The index of a bucket is the number of transmissions. Within a bucket the oldest update comes first. */
  readonly #buckets: Map<PeerId, Item>[] = []
  readonly #bucketOf = new Map<PeerId, number>()
  readonly #lambda: number

  constructor(lambda: number) {
    this.#lambda = lambda
  }

  add(item: Item): void {
    this.forget(item.id)
    this.#put(item, 0)
  }

  forget(id: PeerId): void {
    const bucket = this.#bucketOf.get(id)
    if (bucket === undefined) return
    this.#buckets[bucket]!.delete(id)
    this.#bucketOf.delete(id)
  }

  /**
   * Takes up to `countMax` updates with at most `bytesMax` bytes and counts them as sent. Skips the update
   * about `except`, which the caller has added already. `size` is the size of the group, this peer included.
   */
  take(
    countMax: number,
    bytesMax: number,
    bytesOf: (item: Item) => number,
    size: number,
    except?: PeerId,
  ): Item[] {
    const taken: Item[] = []
    if (this.#bucketOf.size === 0) return taken
    let bytesLeft = bytesMax
    for (const bucket of this.#buckets) {
      if (taken.length >= countMax) break
      for (const item of bucket.values()) {
        if (taken.length >= countMax) break
        const bytes = bytesOf(item)
        if (bytes > bytesLeft || item.id === except) continue
        bytesLeft -= bytes
        taken.push(item)
      }
    }
    const transmissionsMax = this.#lambda * Math.ceil(Math.log(size + 1))
    for (const item of taken) {
      const times = this.#bucketOf.get(item.id)! + 1
      this.forget(item.id)
      if (times < transmissionsMax) this.#put(item, times)
    }
    return taken
  }

  get size(): number {
    return this.#bucketOf.size
  }

  #put(item: Item, times: number): void {
    while (this.#buckets.length <= times) this.#buckets.push(new Map())
    this.#buckets[times]!.set(item.id, item)
    this.#bucketOf.set(item.id, times)
  }
}
