// Refuses the sites of owners who cannot pay and have used up the credit of this edge (payments.credit).
//
// What they used is kept in memory: a restart of the edge gives the credit again.

import { parseAmount } from '../../base/text/token-amount.ts'
import { pricedUses } from '../../registry-contract/payments/calculate-earnings.ts'
import { Credit } from '../../registry-contract/payments/credit.ts'
import { readFunds } from '../../registry-contract/payments/io/read-payments.ts'
import { parsePrices } from '../../registry-contract/payments/prices.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import type { ChainPart } from '../chain/chain.ts'
import type { ServiceContext } from '../edge-context.ts'
import type { Counted } from './io/usage-report-store.ts'
import { newUsage } from './unreported-usage.ts'

/**
 * `payerOf` returns undefined for sites that are free. The result updates `refused`, the owners whose sites are
 * refused, and calls `changed`. Faults of the chain.
 */
export function createCreditCheck(
  { settings, usage }: Pick<ServiceContext, 'settings' | 'usage'>,
  { endpoints, addresses }: Pick<ChainPart, 'endpoints' | 'addresses'>,
  payerOf: (site: string) => string | undefined,
  refused: Set<string>,
  changed: () => void,
): () => Promise<void> {
  const credit = new Credit()
  const accounts = addresses.contracts.PaymentAccounts!.address
  let counted: Counted | undefined
  return async () => {
    const limit = parseAmount(settings['payments.credit'])
    if (limit === undefined) return
    const { uses, counted: now } = newUsage(usage, counted ?? {}, payerOf)
    const isFirst = counted === undefined
    counted = now
    // What was used before the start is not counted again.
    if (isFirst) return
    const byPayer = Map.groupBy(
      pricedUses(uses, parsePrices(settings['payments.prices'])),
      ({ payer }) => payer,
    )
    for (const payer of new Set([...byPayer.keys(), ...refused])) {
      const used = (byPayer.get(payer) ?? []).reduce((sum, { cost }) => sum + cost, 0n)
      credit.update(payer, used, await firstAnswer(endpoints, rpc => readFunds(rpc, accounts, payer)))
    }
    const next = new Set(credit.refused(limit))
    if (next.symmetricDifference(refused).size === 0) return
    refused.clear()
    for (const payer of next) refused.add(payer)
    changed()
  }
}
