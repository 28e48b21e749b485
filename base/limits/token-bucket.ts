// A token bucket: allows a number of events per second on average, and a burst at once.

export class TokenBucket {
  readonly #perS: number
  readonly #burst: number
  #tokens: number
  #filledAt: number

  /** The bucket starts full. `now` is in ms. */
  constructor(perS: number, now: number, burst: number = perS) {
    this.#perS = perS
    this.#burst = burst
    this.#tokens = burst
    this.#filledAt = now
  }

  /** Takes `cost` tokens, or none and returns false if there are fewer. A clock that steps back adds nothing. */
  take(now: number, cost = 1): boolean {
    const refill = ((now - this.#filledAt) * this.#perS) / 1000
    this.#tokens = Math.min(this.#burst, this.#tokens + Math.max(0, refill))
    this.#filledAt = now
    if (this.#tokens < cost) return false
    this.#tokens -= cost
    return true
  }

  /** Takes `tokens` in any case. Missing tokens become a debt, which is paid before the bucket fills again. */
  charge(tokens: number): void {
    this.#tokens -= tokens
  }

  /** Adds tokens beside those that time adds, up to the burst. */
  refund(tokens: number): void {
    this.#tokens = Math.min(this.#burst, this.#tokens + tokens)
  }
}
