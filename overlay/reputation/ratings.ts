// The ratings of a network as a sparse matrix: for each rater, the peers that it dealt with and how well that went.
//
// Row i is stored at `starts[i]` to `starts[i + 1]`. Arrays of numbers keep 10,000 peers with 200,000 ratings in 5 MB,
// and a pass over all ratings takes about a millisecond.

export interface Ratings {
  /** Number of peers, which are indexed from 0. */
  readonly size: number
  readonly starts: Int32Array
  /** The rated peers. */
  readonly targets: Int32Array
  /** The rater states these amounts of satisfactory and of unsatisfactory transactions. */
  readonly good: Float64Array
  readonly bad: Float64Array
}

/** Calls `add` for each rating. Called twice, with the same ratings in any order. */
export type RatingSource = (add: (from: number, to: number, good: number, bad: number) => void) => void

/** Adds up the ratings of the same pair. Ignores ratings of oneself. */
export function createRatings(size: number, forEach: RatingSource): Ratings {
  const starts = new Int32Array(size + 1)
  forEach((from, to) => {
    if (from !== to) starts[from + 1]!++
  })
  for (let i = 0; i < size; i++) starts[i + 1]! += starts[i]!
  const count = starts[size]!
  const targets = new Int32Array(count)
  const good = new Float64Array(count)
  const bad = new Float64Array(count)
  const ends = starts.slice(0, size)
  forEach((from, to, isGood, isBad) => {
    if (from === to) return
    const at = ends[from]!++
    targets[at] = to
    good[at] = isGood
    bad[at] = isBad
  })
  return withoutDuplicates({ size, starts, targets, good, bad })
}

/** Works in place. */
function withoutDuplicates({ size, starts, targets, good, bad }: Ratings): Ratings {
  /** Index of each target in the current row. */
  const indexes = new Int32Array(size).fill(-1)
  let end = 0
  for (let i = 0; i < size; i++) {
    const [from, to] = [starts[i]!, starts[i + 1]!]
    const start = (starts[i] = end)
    for (let at = from; at < to; at++) {
      const target = targets[at]!
      const known = indexes[target]!
      if (known >= start) {
        good[known]! += good[at]!
        bad[known]! += bad[at]!
        continue
      }
      indexes[target] = end
      targets[end] = target
      good[end] = good[at]!
      bad[end++] = bad[at]!
    }
  }
  starts[size] = end
  return {
    size,
    starts,
    targets: targets.slice(0, end),
    good: good.slice(0, end),
    bad: bad.slice(0, end),
  }
}

/**
 * The share of its trust that each rater gives to each peer: more satisfactory than unsatisfactory transactions,
 * divided by their sum over the row (EigenTrust, §4.3). Bad service gives no trust. Rows without trust are zero.
 */
export function trustShares({ size, starts, targets, good, bad }: Ratings): Float64Array {
  const shares = new Float64Array(targets.length)
  for (let i = 0; i < size; i++) {
    let sum = 0
    for (let at = starts[i]!; at < starts[i + 1]!; at++) {
      shares[at] = Math.max(0, good[at]! - bad[at]!)
      sum += shares[at]!
    }
    if (sum > 0) for (let at = starts[i]!; at < starts[i + 1]!; at++) shares[at]! /= sum
  }
  return shares
}

/**
 * One step of a random walk over the ratings: `scores` move along `shares`. What a row does not give away goes to
 * `teleport`, as does the share `alpha` of everything.
 */
export function walk(
  { size, starts, targets }: Ratings,
  shares: Float64Array,
  scores: Float64Array,
  teleport: Float64Array,
  alpha: number,
): Float64Array {
  const next = new Float64Array(size)
  let given = 0
  for (let i = 0; i < size; i++) {
    const score = (1 - alpha) * scores[i]!
    if (score === 0) continue
    for (let at = starts[i]!; at < starts[i + 1]!; at++) {
      const amount = score * shares[at]!
      next[targets[at]!]! += amount
      given += amount
    }
  }
  for (let i = 0; i < size; i++) next[i]! += (1 - given) * teleport[i]!
  return next
}

/** Sum of the absolute differences. */
export function distance(a: Float64Array, b: Float64Array): number {
  let sum = 0
  for (let i = 0; i < a.length; i++) sum += Math.abs(a[i]! - b[i]!)
  return sum
}

/** Gives each of `peers` an equal score, with the sum 1; all peers if there are none. */
export function uniform(size: number, peers: readonly number[]): Float64Array {
  const scores = new Float64Array(size)
  if (peers.length === 0) return scores.fill(1 / size)
  for (const peer of peers) scores[peer] = 1 / peers.length
  return scores
}

/** Peers with a positive score, highest first; at equal scores the lower number first. */
export function highest(scores: Float64Array, countMax: number): number[] {
  const positive: number[] = []
  for (let i = 0; i < scores.length; i++) if (scores[i]! > 0) positive.push(i)
  return positive.sort((a, b) => scores[b]! - scores[a]! || a - b).slice(0, countMax)
}
