// Connects payments to an edge. Networks whose contracts take no bills do not load the code that bills.

import { parsePrices } from '../../registry-contract/payments/prices.ts'
import { noPayments, type PaymentChain, type PaymentPart } from '../../services/early-parts.ts'
import type { BaseHost } from '../../services/host.ts'
import { PriceLists } from './service/edge-prices.ts'

/** Faults as `openDatabase`, and `config/invalid` for prices. */
export async function openPayments(host: BaseHost, chain: PaymentChain): Promise<PaymentPart> {
  const own = parsePrices(host.settings['payments.prices'])
  const prices = new PriceLists(host, own).current
  const { contracts, paymentFormat } = chain.addresses
  if (contracts.EdgePayments === undefined || paymentFormat === undefined) return { ...noPayments, prices }
  const { openBilling } = await import('./service/payments.ts')
  return { ...(await openBilling(host, chain, own)), prices }
}
