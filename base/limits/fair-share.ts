// Max-min fair sharing of a limited resource, such as open responses or buffered bytes.
//
// A total limit alone lets one site or client take everything during a flood. The last quarter is therefore reserved
// for users below an equal share, counted with one user more than there are, so that the next user always finds room.

/** The view of one user. */
export interface Share {
  acquire(amount: number): boolean
  release(amount: number): void
}

/** Users who hold nothing stay in the table up to this number: a Map that shrinks and grows allocates each time. */
const idleUsersMax = 64

export const isScarce = (max: number, total: number): boolean => total > max * 0.75

/** `total` and `held` include the requested amount. */
export function isFair(max: number, total: number, held: number, users: number): boolean {
  return total <= max && held <= max / (users + 1)
}

export class FairShare {
  #max: number
  readonly #byUser = new Map<string, number>()
  #users = 0
  #total = 0

  constructor(max: number) {
    this.#max = max
  }

  /** Amounts above a lower maximum stay until they are released. */
  setMax(max: number): void {
    this.#max = max
  }

  /** Returns whether `user` may take `amount` more. If so, `release` must follow once with the same amount. */
  acquire(user: string, amount = 1): boolean {
    if (amount === 0) return true
    const held = this.#byUser.get(user) ?? 0
    const total = this.#total + amount
    if (isScarce(this.#max, total) && !isFair(this.#max, total, held + amount, this.#users)) return false
    if (held === 0) this.#users++
    this.#byUser.set(user, held + amount)
    this.#total = total
    return true
  }

  release(user: string, amount = 1): void {
    if (amount === 0) return
    const remaining = this.#byUser.get(user)! - amount
    if (remaining === 0) this.#users--
    if (remaining === 0 && this.#byUser.size - this.#users > idleUsersMax) this.#byUser.delete(user)
    else this.#byUser.set(user, remaining)
    this.#total -= amount
  }

  shareOf(user: string): Share {
    return { acquire: amount => this.acquire(user, amount), release: amount => this.release(user, amount) }
  }
}
