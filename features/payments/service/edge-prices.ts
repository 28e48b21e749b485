// The price lists of edges, which owners of sites can limit (`price-max` in `_edges`).
//
// Each edge with prices publishes them as a record. An edge reads the records only while one of its sites has rules.

import { fromUtf8, toHex, utf8 } from '../../../base/bytes.ts'
import { withoutFault } from '../../../base/fault.ts'
import { pricePrefix } from '../../../overlay/offers/offer.ts'
import { publicKeyOf } from '../../../overlay/peer-id.ts'
import { type Prices, parsePrices, pricesText } from '../../../registry-contract/payments/prices.ts'
import type { BaseHost, Peers } from '../../../services/host.ts'

const ttlMs = 6 * 3_600_000
const readMs = 60_000
const recordsMax = 20_000
/** Limits the traffic of large networks. */
const recordsPerS = 5

interface PriceHost extends Pick<BaseHost, 'clock' | 'log'> {
  readonly peers: Pick<Peers, 'self' | 'records'>
}

export class PriceLists {
  readonly #host: PriceHost
  #lists: ReadonlyMap<string, Prices> = new Map()
  #readAt = Number.NEGATIVE_INFINITY

  constructor(host: PriceHost, own: Prices) {
    this.#host = host
    const { records, self } = host.peers
    const text = pricesText(own)
    if (text !== '') records.publish(pricePrefix + self, utf8(text), ttlMs).catch(this.#logError)
  }

  /** Returns the prices by the key of the edge. It is the same map until they are read again. */
  readonly current = (): ReadonlyMap<string, Prices> => {
    if (this.#host.clock.now() >= this.#readAt) this.#read().catch(this.#logError)
    return this.#lists
  }

  async #read(): Promise<void> {
    this.#readAt = this.#host.clock.now() + readMs
    const records = await this.#host.peers.records.range(pricePrefix, recordsMax)
    this.#readAt += (1000 * records.length) / recordsPerS
    const lists = new Map<string, Prices>()
    for (const { publisher, value } of records)
      try {
        lists.set(`0x${toHex(publicKeyOf(publisher))}`, parsePrices(fromUtf8(value) ?? ''))
      } catch (error) {
        withoutFault(error)
      }
    this.#lists = lists
  }

  readonly #logError = (err: unknown): void =>
    this.#host.log.error({ err }, 'exchanging the prices of edges failed')
}
