// The routes for signed reports and vouchers. Without the contract of release 0.2.0, reports carry only prices.

import { toHex } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { createClientLimits } from '../../base/limits/client-limits.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import { periodStart } from '../../registry-contract/payments/bills.ts'
import type { PaymentContracts } from '../../registry-contract/payments/io/read-payments.ts'
import { type Prices, pricesToJson } from '../../registry-contract/payments/prices.ts'
import { checkReport, reportBytes, type UsageReport } from '../../registry-contract/payments/usage-report.ts'
import { paymentApi, privateUse } from './api/payments.ts'
import type { ReportFacts, VoucherExchange } from './earlier-releases/voucher-exchange.ts'

export interface ReportParts {
  readonly contracts: PaymentContracts
  readonly prices: Prices
  /** Returns the time in seconds. */
  readonly now: () => number
  /** Returns the time of a monotonic clock in ms. */
  readonly steadyNow: () => number
  /** Without a key, it returns the entry of this edge. */
  readonly entryOf: (
    peerKey?: string,
  ) => Pick<EdgeEntry, 'peerKey' | 'owner' | 'address' | 'ipv6'> | undefined
  readonly sign: (bytes: Uint8Array) => Uint8Array
  readonly vouchers: () => VoucherExchange | undefined
  /** Called with each new report of a registered edge, or without an argument when a report is rejected. */
  readonly onReport: (report?: UsageReport) => void
}

/** Returns undefined while this edge is not registered. */
export function signReport(
  { contracts: { chainId }, prices, entryOf, sign }: ReportParts,
  facts: ReportFacts,
): UsageReport | undefined {
  const self = entryOf()
  if (self === undefined) return undefined
  const { peerKey, owner, address, ipv6 } = self
  const report = { chainId, peerKey, owner, address: address || ipv6, prices: pricesToJson(prices), ...facts }
  return { ...report, signature: `0x${toHex(sign(reportBytes(report)))}` }
}

export function reportRoutes(parts: ReportParts): Routes {
  const { contracts, now, entryOf, vouchers, onReport } = parts
  const limits = createClientLimits(parts.steadyNow)
  const active = (): VoucherExchange | undefined => (vouchers()?.isActive ? vouchers() : undefined)
  return {
    ...serve(paymentApi.reports, async ({ query: { from, until } }) => {
      const exchange = active()
      if (exchange !== undefined) return exchange.page(from, until)
      const periodS = await contracts.periodS()
      const start = periodStart(now(), periodS) - periodS
      const report =
        start >= from && start < until && signReport(parts, { start, near: [], verified: [], uses: [] })
      return { reports: report ? [report] : [], next: null, withheld: privateUse }
    }),
    ...serve(paymentApi.sendReports, async ({ body, client }) => {
      const exchange = active()
      const periodS = await contracts.periodS()
      // An edge passes on the reports of others, so an invalid one does not refuse the rest.
      for (const json of body.reports as (UsageReport | null)[]) {
        if (exchange?.has(Number(json?.start) || 0, `${json?.peerKey}`)) continue
        limits.countSignature(client)
        const report = validReport(json)
        const isOfEdge = report?.chainId === contracts.chainId && entryOf(report.peerKey) !== undefined
        onReport(isOfEdge && exchange?.accept(report, periodS) !== false ? report : undefined)
      }
      return {}
    }),
    ...serve(paymentApi.voucher, async ({ body: { peerKey, voucher } }) => {
      const exchange = active()
      if (exchange !== undefined) return { signature: await exchange.approve(peerKey, voucher) }
      throw new Fault('payment/refused', 'the payment contract of this network does not accept vouchers', {
        hint: 'Upgrade your edge, and give it the new addresses of the network (docs/reference/earlier-releases.md).',
      })
    }),
  }
}

function validReport(json: unknown): UsageReport | undefined {
  try {
    return checkReport(json)
  } catch (error) {
    return withoutFault(error)
  }
}
