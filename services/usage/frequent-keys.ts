// Decides which of the keys that clients choose, such as paths and query names, are stored for a day.
//
// A key is named only after some number of requests, which doubles as more keys are named. A scan thus adds few rows,
// and a key that becomes popular in the evening is still named.

export interface KeyCount {
  /** Requests, or their bytes or time, that are not stored yet. */
  requests: number
  isNamed: boolean
  /** A preferred key is named before the others, and forgotten after them. */
  isPreferred: boolean
}

interface Limits {
  readonly namesPerDoubling: number
  /** Limit on the keys of one list that are not named yet. Beyond it, the rarer half is dropped. */
  readonly unnamedMax: number
}

export interface KeyRules extends Limits {
  readonly requestsMin: number
  /** Limit on the keys in memory for all lists. */
  readonly sharedMax: number
  /** The limits of each list beyond `sharedMax`. Without them, further keys are not counted. */
  readonly crowded?: Limits
}

/** Lists with the same object share `sharedMax`. */
export interface KeySpace {
  readonly rules: KeyRules
  keys: number
}

export class FrequentKeys<Details extends object = object> {
  readonly #space: KeySpace
  readonly #counts = new Map<string, KeyCount & Partial<Details>>()
  #named = 0

  constructor(space: KeySpace) {
    this.#space = space
  }

  /** Returns undefined if there is no room for the key. */
  add(key: string, requests: number): (KeyCount & Partial<Details>) | undefined {
    let count = this.#counts.get(key)
    if (count === undefined) {
      const space = this.#space
      const { unnamedMax } = this.#limits()
      if (this.#counts.size - this.#named >= unnamedMax) this.#keepMostFrequent(unnamedMax / 2)
      if (space.keys >= space.rules.sharedMax && space.rules.crowded === undefined) return undefined
      space.keys++
      count = { requests: 0, isNamed: false, isPreferred: false } as KeyCount & Partial<Details>
      this.#counts.set(key, count)
    }
    count.requests += requests
    return count
  }

  /** Names the keys that have become frequent, and reports the new requests of all named ones. */
  report(store: (key: string, count: Readonly<KeyCount & Partial<Details>>) => void): void {
    const { requestsMin } = this.#space.rules
    const { namesPerDoubling } = this.#limits()
    const needed = (): number => requestsMin * 2 ** Math.floor(this.#named / namesPerDoubling)
    for (const [, count] of this.#unnamed(needed())) {
      if (count.requests < needed()) continue
      count.isNamed = true
      this.#named++
    }
    for (const [key, count] of this.#counts) {
      if (!count.isNamed || count.requests === 0) continue
      store(key, count)
      count.requests = 0
    }
  }

  clear(): void {
    this.#space.keys -= this.#counts.size
    this.#counts.clear()
    this.#named = 0
  }

  #limits(): Limits {
    const { rules, keys } = this.#space
    return keys < rules.sharedMax ? rules : (rules.crowded ?? rules)
  }

  #keepMostFrequent(kept: number): void {
    for (const [key] of this.#unnamed().slice(kept)) {
      this.#counts.delete(key)
      this.#space.keys--
    }
  }

  /** The most frequent key is first, but preferred keys precede the others. */
  #unnamed(requestsMin = 0): [string, KeyCount][] {
    return [...this.#counts]
      .filter(([, { isNamed, requests }]) => !isNamed && requests >= requestsMin)
      .sort(([, a], [, b]) => Number(b.isPreferred) - Number(a.isPreferred) || b.requests - a.requests)
  }
}
