// The route by which an edge states its prices.

import { toHex } from '../../../base/bytes.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { EdgeEntry } from '../../../registry-contract/names/registry-state.ts'
import { periodStart } from '../../../registry-contract/payments/bills.ts'
import type { PaymentContracts } from '../../../registry-contract/payments/io/read-payments.ts'
import { type Prices, pricesToJson } from '../../../registry-contract/payments/prices.ts'
import { reportBytes } from '../../../registry-contract/payments/usage-report.ts'
import { paymentApi, privateUse } from '../api.ts'

interface ReportParts {
  readonly contracts: PaymentContracts
  readonly prices: Prices
  /** Returns the time in seconds. */
  readonly now: () => number
  /** Returns undefined while this edge is not registered. */
  readonly entry: () => Pick<EdgeEntry, 'peerKey' | 'owner' | 'address' | 'ipv6'> | undefined
  readonly sign: (bytes: Uint8Array) => Uint8Array
}

export function reportRoutes({ contracts, prices, now, entry, sign }: ReportParts): Routes {
  const signedReports = (start: number): object[] => {
    const self = entry()
    if (self === undefined) return []
    const report = {
      chainId: contracts.chainId,
      peerKey: self.peerKey,
      owner: self.owner,
      address: self.address || self.ipv6,
      start,
      prices: pricesToJson(prices),
    }
    return [{ ...report, signature: `0x${toHex(sign(reportBytes(report)))}` }]
  }
  return serve(paymentApi.reports, async ({ query: { from, until } }) => {
    const periodS = await contracts.periodS()
    const start = periodStart(now(), periodS) - periodS
    const reports = start >= from && start < until ? signedReports(start) : []
    return { reports, withheld: privateUse }
  })
}
