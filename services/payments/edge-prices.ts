// The price lists of edges, which owners of sites can limit (`price-max` in `_edges`).
//
// Each edge with prices publishes them as a record. An edge reads the records only while one of its sites has rules.

import { fromUtf8, toHex, utf8 } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import type { Overlay } from '../../daemon/overlay/overlay.ts'
import { pricePrefix } from '../../overlay/offers/offer.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import {
  type Prices,
  parsePrices,
  pricesFromJson,
  pricesText,
} from '../../registry-contract/payments/prices.ts'
import type { UsageReport } from '../../registry-contract/payments/usage-report.ts'

const ttlMs = 6 * 3_600_000
const readMs = 60_000
const recordsMax = 20_000
/** Limits the traffic of large networks. */
const recordsPerS = 5

export class PriceLists {
  readonly #overlay: Pick<Overlay, 'peer' | 'records'>
  readonly #log: Pick<Log, 'error'>
  /** Edges of release 42b76520 send their prices in reports. */
  readonly #reported = new Map<string, UsageReport>()
  #lists: ReadonlyMap<string, Prices> = new Map()
  #readAt = Number.NEGATIVE_INFINITY

  constructor(overlay: Pick<Overlay, 'peer' | 'records'>, own: Prices, log: Pick<Log, 'error'>) {
    this.#overlay = overlay
    this.#log = log
    const text = pricesText(own)
    if (text !== '')
      overlay.records.publish(pricePrefix + overlay.peer, utf8(text), ttlMs).catch(this.#logError)
  }

  /** Returns the prices by the key of the edge. It is the same map until they are read again. */
  readonly current = (): ReadonlyMap<string, Prices> => {
    if (realClock.now() >= this.#readAt) this.#read().catch(this.#logError)
    return this.#lists
  }

  /** Takes a checked report of a registered edge. */
  addReported(report: UsageReport): void {
    if (report.start > (this.#reported.get(report.peerKey)?.start ?? 0))
      this.#reported.set(report.peerKey, { ...report, near: [], verified: [], uses: [] })
  }

  async #read(): Promise<void> {
    this.#readAt = realClock.now() + readMs
    const records = await this.#overlay.records.range(pricePrefix, recordsMax)
    this.#readAt += (1000 * records.length) / recordsPerS
    const lists = new Map(
      [...this.#reported].map(([peerKey, { prices }]) => [peerKey, pricesFromJson(prices)]),
    )
    for (const { publisher, value } of records)
      try {
        lists.set(`0x${toHex(publicKeyOf(publisher))}`, parsePrices(fromUtf8(value) ?? ''))
      } catch (error) {
        withoutFault(error)
      }
    this.#lists = lists
  }

  readonly #logError = (err: unknown): void =>
    this.#log.error({ err }, 'exchanging the prices of edges failed')
}
