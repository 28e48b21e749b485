// Latency distribution of one provider, from which any quantile can be read.
//
// Counts in buckets whose limits grow by a fixed factor, as in HdrHistogram: a quantile is accurate to that factor (19
// %), adding a value takes one logarithm, and a provider takes 80 numbers. All counts are halved at 128, so that old
// values lose weight. P² (Jain and Chlamtac 1985) needs less memory, but tracks one quantile only and never forgets.

/** With fewer samples, the 95th percentile depends on one answer. */
export const samplesMin = 20
const samplesMax = 128
/** Buckets grow by the fourth root of 2, from 1 ms to 2^20 ms (17 minutes). */
const perOctave = 4
const buckets = 20 * perOctave

export class LatencyQuantiles {
  readonly #counts = new Float32Array(buckets)
  #total = 0

  add(ms: number): void {
    const bucket = Math.ceil(perOctave * Math.log2(Math.max(1, ms)))
    this.#counts[Math.min(buckets - 1, bucket)]! += 1
    if (++this.#total < samplesMax) return
    this.#total /= 2
    for (let i = 0; i < buckets; i++) this.#counts[i]! /= 2
  }

  /** Returns the latency that `share` of the answers did not exceed, or undefined below `samplesMin` answers. */
  quantile(share: number): number | undefined {
    if (this.#total < samplesMin) return undefined
    let remaining = share * this.#total
    for (let i = 0; i < buckets; i++) {
      remaining -= this.#counts[i]!
      if (remaining <= 0) return 2 ** (i / perOctave)
    }
    return 2 ** (buckets / perOctave)
  }
}
