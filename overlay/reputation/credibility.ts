// How much trust each rater may pass on: less if it vouches for peers that others have bad experience with.
//
// Trust flows from rater to rated peer, so a spy who serves well earns trust and passes it on to accomplices who do
// not. The bad experience that honest peers have with the accomplices gives the spy away. PowerTrust and EigenTrust do
// not use it, because a bad rating counts like none.

import type { Ratings } from './ratings.ts'

/** Cap on a rater's votes, as a multiple of the mean score, so that no single peer decides. */
const votesMax = 5
/** Votes that every peer has from the start, in mean scores, and the share of them that is against it. */
const priorVotes = 0.5
const priorAgainst = 0.4

/**
 * The share of its score that each rater passes on to each peer. `shares` is what the rater wishes (`trustShares`). The
 * sum of a row is less than 1 for a rater that vouches for peers with bad ratings.
 */
export function credibleShares(ratings: Ratings, shares: Float64Array, scores: Float64Array): Float64Array {
  const { size, starts, targets } = ratings
  const quality = qualityOf(ratings, scores)
  const honesty = new Float64Array(size)
  for (let i = 0; i < size; i++) {
    let vouched = 0
    for (let at = starts[i]!; at < starts[i + 1]!; at++) vouched += shares[at]! * quality[targets[at]!]!
    // A peer without good ratings of others vouches for nobody, which is honest.
    honesty[i] = shares.subarray(starts[i]!, starts[i + 1]!).some(share => share > 0) ? vouched ** 2 : 1
  }
  const result = new Float64Array(shares.length)
  for (let i = 0; i < size; i++) {
    let sum = 0
    for (let at = starts[i]!; at < starts[i + 1]!; at++) {
      const target = targets[at]!
      result[at] = shares[at]! * quality[target]! * honesty[target]!
      sum += result[at]!
    }
    if (sum > 0) for (let at = starts[i]!; at < starts[i + 1]!; at++) result[at]! *= honesty[i]! / sum
  }
  return result
}

/** 1 for a peer without bad ratings, 0 if at least half of them are bad. */
function qualityOf(ratings: Ratings, scores: Float64Array): Float64Array {
  return oppositionShares(ratings, scores).map(share => Math.max(0, 1 - 2 * share) ** 2)
}

/**
 * The share of the votes about each peer that is against it. A rater has votes in proportion to its score, as many for
 * one peer as for another, however many transactions it claims.
 */
export function oppositionShares(
  { size, starts, targets, good, bad }: Ratings,
  scores: Float64Array,
): Float64Array {
  const votes = new Float64Array(size).fill(priorVotes / size)
  const against = new Float64Array(size).fill((priorVotes * priorAgainst) / size)
  for (let i = 0; i < size; i++) {
    const weight = Math.min(votesMax / size, scores[i]!)
    if (weight === 0) continue
    for (let at = starts[i]!; at < starts[i + 1]!; at++) {
      const amount = good[at]! + bad[at]!
      votes[targets[at]!]! += (weight * amount) / (amount + 1)
      against[targets[at]!]! += (weight * bad[at]!) / (amount + 1)
    }
  }
  return against.map((amount, i) => amount / votes[i]!)
}
