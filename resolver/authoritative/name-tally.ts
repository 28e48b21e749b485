// Finds the frequent names among the queries for one zone, by "sample and hold" (Estan and Varghese, SIGCOMM 2002).
//
// The first names get an entry at once. Further ones need a repetition, which random names never have. As the tally
// grows, it takes ever fewer of these repetitions, so its size is logarithmic in the number of queries. A name is
// counted from its entry on: exactly, or in a random sample if the zone is under load.

import type { Name } from '../wire/name.ts'

export interface TalliedName {
  readonly name: Name
  /** 0 in a tally of names alone. */
  readonly type: number
  readonly exists: boolean
  queries: number
  /** Whether the name is known to have been asked more than once. */
  isRepeated: boolean
}

interface Allowance {
  /** Names that get an entry without a repetition. */
  readonly free: number
  /** Entries after which the share of sampled repetitions is halved. */
  readonly perHalving: number
}

const usual: Allowance = { free: 64, perHalving: 256 }
const crowded: Allowance = { free: 4, perHalving: 4 }
/** With more entries in all tallies, each has the smaller allowance. The flood of one zone makes far fewer. */
const sharedEntriesMax = 20_000
/** Queries of one tally after which it looks only at a sample. An edge takes its tallies every ten seconds. */
const unsampledMax = 8192
/** The sample is one query in eight. */
const sampleBits = 3
/** A name is recognized if it returns within some 250,000 other names. The table takes 1 MiB. */
const recentBits = 18

/** What the tallies of all zones have in common. */
export class TallySpace {
  entries = 0
  readonly #recent = new Int32Array(2 ** recentBits)

  get allowance(): Allowance {
    return this.entries < sharedEntriesMax ? usual : crowded
  }

  /** Remembers a name by two independent hashes. Returns whether it was remembered already. */
  repeats(key: number, place: number): boolean {
    const slot = place >>> (32 - recentBits)
    const isKnown = this.#recent[slot] === key
    this.#recent[slot] = key
    return isKnown
  }
}

export class NameTally {
  /** Keyed by a hash, because a string key would be hashed and compared again for each query. */
  readonly #entries = new Map<number, TalliedName>()
  readonly #space: TallySpace
  readonly #seed: number
  readonly #apexLength: number
  #queries = 0
  #random: number
  #skipped = 0

  /** `seed` differs between zones, and is unknown to clients. */
  constructor(space: TallySpace, seed: number, apex: Name) {
    this.#space = space
    this.#seed = seed
    this.#random = seed
    this.#apexLength = apex.length
  }

  /** `name` is in lower case. */
  add(name: Name, type: number, exists: boolean): void {
    if (this.#queries < unsampledMax) {
      this.#queries++
      this.#count(name, type, exists, 1)
      return
    }
    // A fixed step would miss names that are asked in cycles. The constants are those of Numerical Recipes, §7.1.
    this.#random = (Math.imul(this.#random, 1_664_525) + 1_013_904_223) | 0
    if (this.#random >>> (32 - sampleBits) === 0) this.#count(name, type, exists, 2 ** sampleBits)
  }

  names(): TalliedName[] {
    return [...this.#entries.values()]
  }

  /** A new entry gets no weight, so that chance does not inflate a rare name. */
  #count(name: Name, type: number, exists: boolean, weight: number): void {
    let key = Math.imul(this.#seed ^ (2 * type + Number(exists)), 0x01000193)
    let place = key
    for (let at = name.length - this.#apexLength - 1; at >= 0; at--) {
      const octet = name.charCodeAt(at)
      key = Math.imul(key ^ octet, 0x01000193)
      place = Math.imul(place + octet, 0x9e3779b1)
    }
    const entry = this.#entries.get(key)
    if (entry !== undefined) {
      entry.queries += weight
      entry.isRepeated = true
      return
    }
    const isRepeated = this.#space.repeats(key, place)
    if (!this.#admits(isRepeated)) return
    this.#space.entries++
    this.#entries.set(key, { name, type, exists, queries: 1, isRepeated })
  }

  #admits(isRepeated: boolean): boolean {
    const { free, perHalving } = this.#space.allowance
    const { size } = this.#entries
    if (size < free) return true
    if (!isRepeated || ++this.#skipped < 2 ** Math.floor(size / perHalving)) return false
    this.#skipped = 0
    return true
  }
}
