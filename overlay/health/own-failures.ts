// Flap damping for DNS: an edge counts its own failures, and asks for fewer visitors after each (RFC 2439 §4).
//
// The edge publishes the result as a withdrawal, so all name servers agree, itself included, and no other edge's word
// can hold it out. A failure is a run that ended without a goodbye, or a silence after which the edge finds itself
// suspected. A silence alone is none, because the other edges may have been down.

/** In protocol periods: the gradual return, the wait after the second failure, and the time until all are forgotten. */
const periods = { ramp: 15, wait: 30, forget: 600 }
const doublingsMax = 3
/** Every member reads each new share, so there are few. */
const shares = [0.25, 0.5, 0.75]
/** Shorter pauses are common on a busy machine. */
const silenceMsMin = 5000
/** In an outage, the last DNS query is noted at most this long after the last frame. */
const marginMs = 3000
/** A starting edge is busy, and not in DNS. */
const startMs = 10_000

export class OwnFailures {
  readonly #periodMs: number
  readonly #silenceMs: number
  #count = 0
  #returnsAt = Number.NEGATIVE_INFINITY
  #reachedAt: number
  #heardAt: number
  #wasSilent = false
  #silenceEndedAt = Number.NEGATIVE_INFINITY

  /** `countAtCrash` is the last count of the previous run, or undefined if that run said goodbye. */
  constructor(periodMs: number, countAtCrash: number | undefined, now: number) {
    this.#periodMs = periodMs
    this.#silenceMs = Math.max(silenceMsMin, 5 * periodMs)
    this.#reachedAt = this.#heardAt = now + startMs
    if (countAtCrash !== undefined) this.#fail(countAtCrash + 1, now)
  }

  /** Notes that DNS queries have arrived, so the link of this edge works even if no other edge is heard. */
  reached(now: number): void {
    // The queries for small sites have gaps too, but an outage ends queries and frames at the same time.
    if (now - this.#reachedAt >= this.#silenceMs)
      this.#wasSilent = this.#reachedAt - this.#heardAt <= marginMs
    this.#reachedAt = Math.max(this.#reachedAt, now)
  }

  /** Notes a ping or an answer of another member. */
  heard(now: number): void {
    this.reached(now)
    if (this.#wasSilent) this.#silenceEndedAt = now
    this.#wasSilent = false
    this.#heardAt = Math.max(this.#heardAt, now)
  }

  hearsNobody(now: number): boolean {
    return now - this.#heardAt >= this.#silenceMs
  }

  /** Notes that this edge has refuted a suspicion. */
  refuted(now: number): void {
    this.heard(now)
    if (!this.mayBeSuspected(now)) return
    this.#silenceEndedAt = Number.NEGATIVE_INFINITY
    this.#fail(this.count(now) + 1, now)
  }

  /** Whether a silence has just ended, and no suspicion has arrived yet. */
  mayBeSuspected(now: number): boolean {
    return now - this.#silenceEndedAt < this.#silenceMs
  }

  count(now: number): number {
    return now < this.#returnsAt + periods.forget * this.#periodMs ? this.#count : 0
  }

  /** Returns the part of its usual DNS answers that the edge asks for, or undefined for all of them. */
  share(now: number): number | undefined {
    const progress = (now - this.#returnsAt) / (periods.ramp * this.#periodMs)
    return progress < 0 ? 0 : shares[Math.floor(progress * shares.length)]
  }

  #fail(count: number, now: number): void {
    const waitPeriods = count < 2 ? 0 : periods.wait * 2 ** Math.min(count - 2, doublingsMax)
    this.#count = count
    this.#returnsAt = now + waitPeriods * this.#periodMs
  }
}
