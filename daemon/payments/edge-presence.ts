// Which edges were alive during a period. Samples are taken all the time: an edge could be there for a single one.

/** An edge counts as present if it is in this share of the samples, so a restart costs it nothing. */
const shareMin = 0.75

export class Presence {
  #counts = new Map<string, number>()
  #samples = 0

  /** Records the keys of the edges that are alive now. */
  add(peerKeys: Iterable<string>): void {
    this.#samples++
    for (const key of new Set(peerKeys)) this.#counts.set(key, 1 + (this.#counts.get(key) ?? 0))
  }

  /** Whether an edge was present since the last call. Without samples, every edge was. */
  take(): (peerKey: string) => boolean {
    const [counts, samples] = [this.#counts, this.#samples]
    this.#counts = new Map()
    this.#samples = 0
    return key => (counts.get(key) ?? 0) >= shareMin * samples
  }
}
