// How long responses took to begin, as counts that can be added up across threads, days and edges.

/**
 * The key `all` counts responses, and a number b those that took about 2^(b/4) ms. Those within 1 ms have no bucket.
 * `edges` and `origin` count the responses that had such a part, and `edges-ms` and `origin-ms` sum its time.
 */
export type Waits = Map<string | number, number>

export const bucketMax = 99
export const bucketOf = (ms: number): number => Math.min(bucketMax, Math.round(4 * Math.log2(ms)))
export const msOfBucket = (bucket: number): number => 2 ** (bucket / 4)

export const addCount = <Key>(counts: Map<Key, number>, key: Key, amount: number): void =>
  void counts.set(key, (counts.get(key) ?? 0) + amount)
