// The price lists of edges, from their last reports. Owners of sites can limit them (`price-max` in `_edges`).

import type { UsageReport } from '../../registry-contract/payments/usage-report.ts'

type PriceLists = ReadonlyMap<string, Readonly<Record<string, bigint>>>

export class ReportedPrices {
  #lists: PriceLists = new Map()

  /** Returns the prices in INXT wei, by the key of the edge. */
  readonly current = (): PriceLists => this.#lists

  /** Takes the reports of one period. If there are none, the former prices stay. */
  update(reports: readonly UsageReport[]): void {
    if (reports.length === 0) return
    this.#lists = new Map(
      reports.map(({ peerKey, prices }) => [
        peerKey,
        Object.fromEntries(Object.entries(prices).map(([name, wei]) => [name, BigInt(wei)])),
      ]),
    )
  }
}
