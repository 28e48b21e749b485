// Local health awareness (Lifeguard §4.A): how likely it is that this peer itself is at fault.
//
// A slow process misses answers that did arrive and then suspects healthy members. Signs of a local fault raise
// a score: a failed probe, a helper that sent no nack, a suspicion about this peer, a late timer. Each answered
// probe lowers it. Probe interval and timeout grow with the score.

export class Awareness {
  readonly #scoreMax: number
  #score = 0

  /** `scoreMax` 0 disables the score, as in plain SWIM. */
  constructor(scoreMax: number) {
    this.#scoreMax = scoreMax
  }

  improve(): void {
    this.#score = Math.max(0, this.#score - 1)
  }

  worsen(by: number): void {
    this.#score = Math.min(this.#scoreMax, this.#score + by)
  }

  /** Factor for intervals and timeouts: 1 when healthy, and at most `scoreMax` + 1. */
  get multiplier(): number {
    return this.#score + 1
  }
}
