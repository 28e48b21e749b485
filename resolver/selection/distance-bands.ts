// Orders edges by distance and distributes load in proportion to weights, as DONAR does (Wendell, Jiang, Freedman,
// Rexford, SIGCOMM 2010).
//
// Round trips are compared in bands, each half as wide again as the one before, because predictions are not more
// precise. Within a band, clients see no difference, so the load is split there: successive answers begin with each
// item as often as its weight says. Steps of the golden ratio keep the distribution even for clients that see every
// second answer (A, then AAAA). Rejected: counting assignments, which needs a pass over the whole band for each
// answer.

/** Shorter round trips count as equal: a busy event loop adds as much. */
const sameMs = 5
const bandRatio = 1.5
/** The fractional parts of its multiples are evenly distributed (Weyl, Knuth 6.4). */
const goldenRatio = 0.6180339887498949

/** Lists of items at about the same distance, nearest first. */
export type Bands<T> = readonly (readonly T[])[]

/** `rttMsOf` returns ms; undefined means unknown and counts as farthest. */
export function bandsOf<T>(items: readonly T[], rttMsOf: (item: T) => number | undefined): Bands<T> {
  const bands = Map.groupBy(items, item => bandOf(rttMsOf(item)))
  return [...bands].sort(([a], [b]) => a - b).map(([, near]) => near)
}

/** Selects `countMax` items for the answer with the number `turn`. Weights must be above 0, and are equal if absent. */
export function inProportion<T>(
  bands: Bands<T>,
  turn: number,
  countMax: number,
  weightOf?: (item: T) => number,
): T[] {
  let available = 0
  for (let i = 0; i < bands.length && available < countMax; i++) available += bands[i]!.length
  const picked = new Array<T>(Math.min(available, countMax))
  const share = fractionOf(turn)
  for (let i = 0, count = 0; count < picked.length; i++) {
    const band = bands[i]!
    const first =
      weightOf === undefined ? Math.floor(share * band.length) : weightedIndex(band, share, weightOf)
    for (let at = 0; at < band.length && count < picked.length; at++)
      picked[count++] = band[(first + at) % band.length]!
  }
  return picked
}

/** Returns a number from 0 to below 1. Those of successive turns are evenly distributed. */
export function fractionOf(turn: number): number {
  const product = turn * goldenRatio
  return product - Math.floor(product)
}

/** Returns the item at which the weights reach `share` of their sum. */
function weightedIndex<T>(items: readonly T[], share: number, weightOf: (item: T) => number): number {
  let left = share * items.reduce((sum, item) => sum + weightOf(item), 0)
  let index = 0
  while (index < items.length - 1 && (left -= weightOf(items[index]!)) >= 0) index++
  return index
}

/** The upper limit of the band in ms, so that similar distances are equal. */
export function bandMsOf(rttMs: number): number {
  return sameMs * bandRatio ** bandOf(rttMs)
}

/** Returns 0 below 5 ms, 1 below 7.5 ms, 2 below 11.3 ms, and so on. */
function bandOf(rttMs: number | undefined): number {
  if (rttMs === undefined) return Number.POSITIVE_INFINITY
  return rttMs < sameMs ? 0 : 1 + Math.floor(Math.log(rttMs / sameMs) / Math.log(bandRatio))
}
