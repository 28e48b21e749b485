// PeerTrust (Xiong and Liu, TKDE 2004) with the personalised similarity measure: a peer trusts the ratings of those who
// rated the same peers as it did.
//
// Each peer has its own view, without iterations. The result is the mean view of the vetted peers.

import type { Ratings } from '../../overlay/reputation/ratings.ts'
import type { Result } from './baselines.ts'

const viewsMax = 20

export function peerTrust(ratings: Ratings, vetted: readonly number[]): Result {
  const scores = new Float64Array(ratings.size)
  for (const viewer of vetted.slice(0, viewsMax)) {
    const view = viewOf(ratings, viewer)
    const sum = view.reduce((total, score) => total + score, 0)
    if (sum > 0) for (let i = 0; i < scores.length; i++) scores[i]! += view[i]! / sum
  }
  return { scores, iterations: 1 }
}

/** The mean satisfaction with each peer, weighted by the credibility of the raters. */
function viewOf(ratings: Ratings, viewer: number): Float64Array {
  const { size, starts, targets, good, bad } = ratings
  const own = new Float64Array(size).fill(Number.NaN)
  for (let at = starts[viewer]!; at < starts[viewer + 1]!; at++)
    own[targets[at]!] = good[at]! / (good[at]! + bad[at]!)
  const sums = new Float64Array(size)
  const weights = new Float64Array(size)
  for (let rater = 0; rater < size; rater++) {
    const credibility = rater === viewer ? 1 : similarity(ratings, own, rater)
    if (credibility === 0) continue
    for (let at = starts[rater]!; at < starts[rater + 1]!; at++) {
      const amount = good[at]! + bad[at]!
      if (amount === 0) continue
      sums[targets[at]!]! += credibility * good[at]!
      weights[targets[at]!]! += credibility * amount
    }
  }
  return sums.map((sum, i) => (weights[i]! > 0 ? sum / weights[i]! : 0))
}

/** 1 minus the root mean square difference over the peers that both rated; 0 without such peers. */
function similarity({ starts, targets, good, bad }: Ratings, own: Float64Array, rater: number): number {
  let sum = 0
  let count = 0
  for (let at = starts[rater]!; at < starts[rater + 1]!; at++) {
    const difference = good[at]! / (good[at]! + bad[at]!) - own[targets[at]!]!
    if (Number.isNaN(difference)) continue
    sum += difference ** 2
    count++
  }
  return count === 0 ? 0 : 1 - Math.sqrt(sum / count)
}
