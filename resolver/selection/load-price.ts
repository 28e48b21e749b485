// The price of an edge, which keeps its traffic within its limits.
//
// A price is added to the cost of an edge, in ms. It is the derivative of an augmented Lagrangian for `min ≤ traffic ≤
// max`: a multiplier, and a penalty that grows with the distance from the limits. Each edge sets its own price, because
// it knows the traffic of all nodes; the nodes only read it. Rejected: DONAR's multiplier of a squared distance, which
// needs 40 rounds where this one needs ten.

/** Traffic that an edge should have, in the unit of demand. */
export interface TrafficLimits {
  readonly min: number
  /** Infinity if the edge has no limit. */
  readonly max: number
}

/** Other nodes need nothing else to compute the price at any traffic. */
export interface Price extends TrafficLimits {
  readonly multiplierMs: number
  /** Per unit of traffic outside the limits. */
  readonly penaltyMs: number
}

/**
 * The penalty of the first rounds, in multiples of the first one. A rising penalty finds the prices. A low one then
 * lets clients of different nodes change places at these prices, and a high one brings the traffic within the limits.
 */
const penaltySteps = [1, 2, 4, 2, 1, 0.5, 0.5, 2, 8, 16]
/** Later, if a round removes less than three quarters of an excess, the penalty was too low. */
const penaltyGrowth = 1.6
const wantedProgress = 0.25
const toleratedShare = 0.003
/** Multipliers are moved farther than the excess says while they go the same way, which saves rounds. */
const overRelaxation = 1.9
/** Fraction of the excess that is applied to a delayed price. */
const delayedStep = 0.5
/** Upper bound for the distance to any edge. A higher price would only take longer to fall. */
const delayedMsMax = 500
/** After a change, edges must leave overload in the next round; the lowest cost may take longer. */
const urgency = 64
/** Afterwards the penalty falls again, because a high one keeps clients where they are. */
const relaxation = 4
/** Bounds the price if all edges are overloaded. */
const penaltyRatioMax = 1000

/** Returns the ms that are added if the edge has this traffic. They are negative below its minimum. */
export function priceAt({ min, max, multiplierMs, penaltyMs }: Price, traffic: number): number {
  const shifted = traffic + multiplierMs / penaltyMs
  if (shifted > max) return multiplierMs + penaltyMs * (traffic - max)
  return shifted < min ? multiplierMs + penaltyMs * (traffic - min) : 0
}

/** The traffic at which the edge has this price. */
export function trafficAt({ min, max, multiplierMs, penaltyMs }: Price, priceMs: number): number {
  return (priceMs > 0 ? max : min) + (priceMs - multiplierMs) / penaltyMs
}

/** Returns how far the traffic is outside the limits. */
export function excessOf({ min, max }: TrafficLimits, traffic: number): number {
  return Math.max(0, traffic - max, min - traffic)
}

export class EdgePrice implements Price {
  min: number
  max: number
  multiplierMs = 0
  penaltyMs: number
  readonly #penaltyMsMax: number
  readonly #isDelayed: boolean
  readonly #firstMs: number
  #round = 0
  /** Penalty before the limits last changed. */
  #usualMs = Number.POSITIVE_INFINITY
  #excess = Number.POSITIVE_INFINITY
  /** Last change of the multiplier. */
  #change = 0

  /** `isDelayed`: traffic follows a price by a round or more, so the price must change slowly. */
  constructor({ min, max }: TrafficLimits, penaltyMs: number, isDelayed = false) {
    this.#isDelayed = isDelayed
    this.min = min
    this.max = max
    this.penaltyMs = penaltyMs
    this.#firstMs = penaltyMs
    this.#penaltyMsMax = penaltyRatioMax * penaltyMs
  }

  /** Sets other limits after an event such as the death of another edge. */
  change({ min, max }: TrafficLimits): void {
    this.min = min
    this.max = max
    this.#round = penaltySteps.length
    this.#usualMs = Math.min(this.#usualMs, this.penaltyMs)
    this.#raise(urgency)
    this.#excess = Number.POSITIVE_INFINITY
  }

  /** Ends a round, in which every node responded once and caused this traffic. */
  update(traffic: number): void {
    const excess = excessOf(this, traffic)
    const price = priceAt(this, traffic)
    const change = price - this.multiplierMs
    const isReversed = change * this.#change < 0
    this.#change = change
    const next =
      price === 0
        ? 0
        : this.multiplierMs + (this.#isDelayed ? delayedStep : isReversed ? 1 : overRelaxation) * change
    const highestMs = this.#isDelayed ? delayedMsMax : this.#penaltyMsMax * Math.max(traffic, this.min)
    this.multiplierMs = Math.max(-highestMs, Math.min(highestMs, next))
    if (!this.#isDelayed) this.#nextPenalty(excess, traffic)
    this.#excess = excess
    if (this.penaltyMs > this.#usualMs && excess <= toleratedShare * traffic)
      this.penaltyMs = Math.max(this.#usualMs, this.penaltyMs / relaxation)
  }

  /**
   * All edges use the highest penalty, which nodes pass on. Otherwise traffic moves to those with lower ones.
   */
  adopt(penaltyMs: number): void {
    this.penaltyMs = Math.max(this.penaltyMs, Math.min(this.#penaltyMsMax, penaltyMs))
  }

  #nextPenalty(excess: number, traffic: number): void {
    const step = penaltySteps[++this.#round]
    const isSlow = excess > wantedProgress * this.#excess && excess > toleratedShare * traffic
    if (step !== undefined) this.penaltyMs = step * this.#firstMs
    else if (isSlow) this.#raise(penaltyGrowth)
  }

  #raise(factor: number): void {
    this.penaltyMs = Math.min(this.#penaltyMsMax, factor * this.penaltyMs)
  }
}
