// The data of A, AAAA and HTTPS records for each combination of edges that answers have named.
//
// The edges are selected for each query, but few combinations occur, and they are the same for all sites. An entry
// depends on nothing but its edges, which are immutable, so it is never outdated.

import type { Counter } from '../../base/meter.ts'
import { httpsData } from '../selection/https-record.ts'
import { types } from '../wire/codes.ts'
import type { RecordData } from '../wire/rdata.ts'
import type { EdgeAddress } from '../zone/edge-name-servers.ts'
import { addressData } from '../zone/suffix-zone.ts'

export interface AddressCacheOptions {
  /** Protocols that the edges offer over TLS. If empty, sites have no HTTPS record. */
  readonly alpn: readonly string[]
  /** Number of combinations at which the cache is cleared. */
  readonly cacheMax: number
  readonly cacheHits: Counter
}

/** Node of a trie in which each level adds one edge. */
class Combination {
  longer: Map<EdgeAddress, Combination> | undefined
  /** A, AAAA and HTTPS, in that order. */
  readonly data: (readonly RecordData[] | undefined)[] = [undefined, undefined, undefined]
}

export class AddressCache {
  readonly #options: AddressCacheOptions
  #root = new Combination()
  #count = 0

  constructor(options: AddressCacheOptions) {
    this.#options = options
  }

  /** Returns the same array for the same edges in the same order, as long as it is cached. */
  dataOf(edges: readonly EdgeAddress[], type: number): readonly RecordData[] {
    const { data } = this.#combinationOf(edges)
    const at = type === types.A ? 0 : type === types.AAAA ? 1 : 2
    if (data[at] !== undefined) this.#options.cacheHits.value++
    return (data[at] ??=
      type === types.HTTPS ? httpsData(edges, this.#options.alpn) : addressData(edges, type))
  }

  #combinationOf(edges: readonly EdgeAddress[]): Combination {
    if (this.#count >= this.#options.cacheMax) {
      this.#root = new Combination()
      this.#count = 0
    }
    let combination = this.#root
    for (const edge of edges) {
      let next = combination.longer?.get(edge)
      if (next === undefined) {
        next = new Combination()
        combination.longer ??= new Map()
        combination.longer.set(edge, next)
        this.#count++
      }
      combination = next
    }
    return combination
  }
}
