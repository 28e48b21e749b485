// Global reputation: how much the whole network trusts each peer, computed from all ratings.
//
// The basis is PowerTrust (Zhou and Hwang, TPDS 18(4), 2007): a random walk over the ratings that looks two steps ahead
// and returns to the most reputable peers, the power nodes. As published, a clique of liars that rate only each other
// collects all reputation (docs/design/reputation.md). So the walk starts from vetted
// peers and returns to them as often as to power nodes, trust that a peer does not give away returns there too, and
// raters that vouch for bad peers pass on less (`credibility.ts`).

import { credibleShares } from './credibility.ts'
import { distance, highest, type Ratings, trustShares, uniform, walk } from './ratings.ts'

export interface GlobalScores {
  /** The scores add up to 1. */
  readonly scores: Float64Array
  readonly powerNodes: readonly number[]
  /** Number of look-ahead steps. */
  readonly iterations: number
}

/** Probability of returning to the vetted peers and power nodes at each step. */
const alpha = 0.15
const powerNodesShare = 0.01
const powerNodesMin = 3
/** Minimum rounds in which power nodes and credibility are recomputed; more while the walk reaches new peers. */
const adaptedMin = 2
const growthMin = 1.02
/** Scores are final if their sum of changes, or the mean change of rank as a share of all ranks, is below this. */
const scoreChangeMax = 0.01
const rankChangeMax = 0.001
const iterationsMax = 100

/** `vetted` peers are known to be honest in advance. Without any, the walk starts everywhere, which helps cliques. */
export function globalScores(ratings: Ratings, vetted: readonly number[]): GlobalScores {
  const { size } = ratings
  const wished = trustShares(ratings)
  const seeds = uniform(size, vetted)
  const powerNodesCount = Math.max(powerNodesMin, Math.round(powerNodesShare * size))
  let powerNodes: readonly number[] = []
  let teleport = seeds
  let scores = seeds
  let ranks = ranksOf(scores)
  let reached = countPositive(scores)
  let shares = wished
  let isAdapting = true
  for (let iterations = 1; ; iterations++) {
    if (isAdapting) shares = credibleShares(ratings, wished, scores)
    const neighbours = walk(ratings, shares, scores, teleport, alpha)
    const next = walk(ratings, shares, neighbours, teleport, alpha)
    if (isAdapting) {
      powerNodes = highest(next, powerNodesCount)
      const power = uniform(size, powerNodes)
      teleport = seeds.map((share, i) => (share + power[i]!) / 2)
    }
    const nextRanks = ranksOf(next)
    const nextReached = countPositive(next)
    const change = distance(scores, next)
    const isStable = change < scoreChangeMax || distance(ranks, nextRanks) < rankChangeMax * size * size
    const isGrowing = nextReached > growthMin * reached
    const isFinal = !isGrowing && (change === 0 || (iterations > adaptedMin && isStable))
    if (isFinal || iterations === iterationsMax) return { scores: next, powerNodes, iterations }
    isAdapting = iterations < adaptedMin || isGrowing
    scores = next
    ranks = nextRanks
    reached = nextReached
  }
}

function countPositive(scores: Float64Array): number {
  return scores.reduce((count, score) => count + (score > 0 ? 1 : 0), 0)
}

/** The position of each peer in the order of the scores. */
function ranksOf(scores: Float64Array): Float64Array {
  const ranks = new Float64Array(scores.length)
  const order = Array.from(scores, (_, i) => i).sort((a, b) => scores[b]! - scores[a]! || a - b)
  order.forEach((peer, rank) => {
    ranks[peer] = rank
  })
  return ranks
}
