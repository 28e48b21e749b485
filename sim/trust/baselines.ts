// The published algorithms that the product's is compared with, as in their papers.

import {
  distance,
  highest,
  type Ratings,
  trustShares,
  uniform,
  walk,
} from '../../overlay/reputation/ratings.ts'

export interface Result {
  readonly scores: Float64Array
  /** Rounds of messages until the scores converge. */
  readonly iterations: number
  readonly powerNodes?: readonly number[]
}

/** Sum of all changes in the last iteration. */
const tolerance = 1e-4
const iterationsMax = 1000
const alpha = 0.15

/** Every peer counts the same. */
export function noReputation({ size }: Ratings): Result {
  return { scores: uniform(size, []), iterations: 0 }
}

/** Kamvar, Schlosser and Garcia-Molina, WWW 2003. */
export function eigenTrust(ratings: Ratings, vetted: readonly number[]): Result {
  const shares = trustShares(ratings)
  const teleport = uniform(ratings.size, vetted)
  return iterate(teleport, scores => walk(ratings, shares, scores, teleport, alpha))
}

/**
 * Zhou and Hwang, TPDS 2007. The first aggregation is a random walk from everywhere, whose highest 1 % become power
 * nodes. The updates that follow walk two steps at once and return to the power nodes. Only updates are counted, as in
 * the paper.
 */
export function powerTrust(ratings: Ratings): Result {
  const { size } = ratings
  const shares = trustShares(ratings)
  const everywhere = uniform(size, [])
  const first = iterate(everywhere, scores => walk(ratings, shares, scores, everywhere, 0))
  const powerNodes = highest(first.scores, Math.max(1, Math.round(0.01 * size)))
  const teleport = uniform(size, powerNodes)
  const update = iterate(first.scores, scores => {
    const neighbours = walk(ratings, shares, scores, teleport, 0)
    return walk(ratings, shares, neighbours, teleport, alpha)
  })
  return { ...update, powerNodes }
}

function iterate(scores: Float64Array, step: (scores: Float64Array) => Float64Array): Result {
  for (let iterations = 1; ; iterations++) {
    const next = step(scores)
    if (distance(scores, next) < tolerance || iterations === iterationsMax)
      return { scores: next, iterations }
    scores = next
  }
}
