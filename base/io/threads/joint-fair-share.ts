// A FairShare that holds for all threads together: objects with the same name share one limit.

import { isFair, isScarce, type Share } from '../../limits/fair-share.ts'
import type { SharedCounts } from './joint-counts.ts'

export class SharedFairShare {
  readonly #counts: SharedCounts
  readonly #totalKey: number
  readonly #usersKey: number
  readonly #max: number
  /** A user's requests arrive together, and then need one hash. */
  #lastUser: string | undefined
  #lastKey = 0

  constructor(counts: SharedCounts, name: string, max: number) {
    this.#counts = counts
    this.#totalKey = counts.keyOf(name)
    this.#usersKey = counts.keyOf('users', this.#totalKey)
    this.#max = max
  }

  free(): number {
    return this.#max - this.#counts.get(this.#totalKey)
  }

  /** If this returns true, the same thread must release the amount. The user must have room for `spare` besides. */
  acquire(user: string, amount = 1, spare = 0): boolean {
    if (amount === 0) return true
    const counts = this.#counts
    const max = this.#max
    const key = this.#keyOf(user)
    return counts.atomically(() => {
      const total = counts.get(this.#totalKey) + amount + spare
      if (
        isScarce(max, total) &&
        !isFair(max, total, counts.get(key) + amount + spare, counts.get(this.#usersKey))
      )
        return false
      if (!counts.add(this.#totalKey, amount)) return false
      if (counts.add(key, amount, this.#usersKey)) return true
      counts.add(this.#totalKey, -amount)
      return false
    })
  }

  release(user: string, amount = 1): void {
    if (amount === 0) return
    const counts = this.#counts
    const key = this.#keyOf(user)
    counts.atomically(() => {
      counts.add(key, -amount)
      counts.add(this.#totalKey, -amount)
    })
  }

  shareOf(user: string): Share {
    return { acquire: amount => this.acquire(user, amount), release: amount => this.release(user, amount) }
  }

  #keyOf(user: string): number {
    if (user !== this.#lastUser) {
      this.#lastUser = user
      this.#lastKey = this.#counts.keyOf(user, this.#usersKey)
    }
    return this.#lastKey
  }
}
