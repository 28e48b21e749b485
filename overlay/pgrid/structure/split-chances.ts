// The proportion in which a group of peers splits: adaptive eager partitioning (Aberer, Datta, Hauswirth,
// Schmidt, VLDB 2005).
//
// The peers of one path should split so that side 0 gets the share p of them, equal to its share of the load,
// although each peer meets only a few others and none counts them. For p <= 1/2, with 0 as the smaller side:
//   undecided meets undecided: both decide, for opposite sides, with probability alpha;
//   undecided meets side 0: it takes side 1;
//   undecided meets side 1: it takes side 0 with probability beta, else side 1.
// With u undecided peers and m on the smaller side, du = -(1 + alpha·u) and dm = alpha·u + beta·(1 - u - m) per
// exchange; from u = 1 to 0:
//   p >= 1 - ln 2:  alpha = 1, p = 1 - (1 - 2^-beta) / beta,                        ln 2 exchanges per peer;
//   below:          beta = 0,  p = alpha / x · (1 - ln(1 + x) / x), x = 2·alpha - 1,  ln(1 + x) / x exchanges.
// Rejected: each peer draws its side with probability p and then looks for a counterpart, which costs twice as
// much.

/** The probabilities of an exchange, each in [0, 1]. */
export type Partition = {
  /** With this probability, two undecided peers that meet take opposite sides. */
  readonly both: number
  /** Otherwise both take this side, or they wait if it is undefined. */
  readonly alike?: '0' | '1'
  /** With this probability, an undecided peer that meets side 1 takes side 0. `toOne` is the reverse. */
  readonly toZero: number
  readonly toOne: number
}

const eagerFrom = 1 - Math.LN2

/** `share` is the exact share of side 0 in the load. */
export function splitChances(share: number): Partition {
  const p = Math.min(share, 1 - share)
  const both = p >= eagerFrom ? 1 : inverse(lesserByAlpha, p)
  const toLesser = p <= eagerFrom ? 0 : inverse(lesserByBeta, p)
  return share <= 0.5 ? { both, toZero: toLesser, toOne: 1 } : { both, toZero: 1, toOne: toLesser }
}

/**
 * The same for peers that know others on both sides: two that do not split need not wait, both take the larger
 * side. Below 1 - ln 2 so many pairs split that p = both · (1 - ln 2), with ln 2 exchanges per peer for any
 * share.
 */
export function eagerSplit(share: number): Partition {
  const p = Math.min(share, 1 - share)
  return { ...splitChances(share), both: Math.min(1, p / eagerFrom), alike: share < 0.5 ? '1' : '0' }
}

/**
 * Draws side 0 with probability `share`, for a group whose members are all known and whose sides lack that
 * share. Two peers that meet use one draw, so that they separate as often as possible.
 */
export function coin(share: number): Partition {
  const toZero = Math.min(1, Math.max(0, share))
  return {
    both: 2 * Math.min(toZero, 1 - toZero),
    toZero,
    toOne: 1 - toZero,
    alike: toZero < 0.5 ? '1' : '0',
  }
}

/**
 * Returns the split for a share that was estimated from `samples` records. The probabilities are not linear in the
 * share, so their mean over estimates differs from their value at the mean. The difference over one standard deviation
 * is subtracted.
 */
export function estimatedSplit(share: number, samples: number, exact = splitChances): Partition {
  const spread = Math.min(Math.sqrt((share * (1 - share)) / samples), share, 1 - share)
  const [at, below, above] = [exact(share), exact(share - spread), exact(share + spread)]
  const corrected = (chance: 'both' | 'toZero' | 'toOne'): number =>
    Math.min(1, Math.max(0, 2 * at[chance] - (below[chance] + above[chance]) / 2))
  return { ...at, both: corrected('both'), toZero: corrected('toZero'), toOne: corrected('toOne') }
}

/**
 * A more uneven split takes too long: 1.3 exchanges per peer here, 2.4 at a tenth, while the larger side waits.
 * Small sides therefore get more peers than their load needs.
 */
const shareMin = 0.2

/** The desired share: that of the load, but at least `peersMin` of `peers` on each side. */
export function fairShare(zeros: number, ones: number, peers: number, peersMin: number): number {
  const least = Math.min(0.5, Math.max(shareMin, peersMin / peers))
  const share = zeros + ones === 0 ? 0.5 : zeros / (zeros + ones)
  return Math.min(1 - least, Math.max(least, share))
}

function lesserByBeta(beta: number): number {
  return beta < 1e-6 ? eagerFrom : 1 - (1 - 2 ** -beta) / beta
}

function lesserByAlpha(alpha: number): number {
  if (alpha <= 0) return 0
  const x = 2 * alpha - 1
  // Near 1/2 both terms cancel; 1 - ln(1 + x) / x = x / 2 - x² / 3 + …
  if (Math.abs(x) < 1e-4) return alpha * (0.5 - x / 3)
  return (alpha / x) * (1 - Math.log(1 + x) / x)
}

/** Inverts an increasing function on [0, 1] by bisection: 40 steps give 12 digits. */
function inverse(f: (x: number) => number, value: number): number {
  let low = 0
  let high = 1
  for (let i = 0; i < 40; i++) {
    const middle = (low + high) / 2
    if (f(middle) < value) low = middle
    else high = middle
  }
  return (low + high) / 2
}
