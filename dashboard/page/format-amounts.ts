// Amounts of INXT as people read them.

import { amountText } from '../../base/text/token-amount.ts'

/** Rounds to six decimals, but never shows a positive amount as zero. */
export function inxtText(wei: string): string {
  const amount = BigInt(wei)
  return amount > 0n && amount < 10n ** 12n ? '< 0.000001' : amountText(amount, 'down')
}
