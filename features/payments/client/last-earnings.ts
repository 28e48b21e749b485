// Collects the earnings of an edge before its stake is withdrawn, because the contract accepts no bill afterwards.

import { Fault, isFault } from '../../../base/fault.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { total } from '../../../registry-contract/payments/bills.ts'
import { collectedMin } from './claims.ts'
import { claimEarnings, type EarningsRequest, readEarnings } from './earnings.ts'

/** Returns the collected INXT wei. Faults: payment/refused if some stay due or are unknown, and those of a claim. */
export async function collectLastEarnings(request: EarningsRequest, hasPrices: boolean): Promise<bigint> {
  const before = await readEarnings(request).catch(error => {
    if (!isFault(error, 'config/unreadable') && !isFault(error, 'input/invalid')) throw error
    // A free edge needs neither a ledger nor a payment contract.
    if (!hasPrices) return undefined
    const remedy = error.code === 'config/unreadable' ? 'Restore its data folder' : 'Correct that'
    throw stakeKept(`the earnings of this edge are unknown: ${error.message}`, remedy)
  })
  if (before === undefined || before.dues.length === 0) return 0n
  const { collected } = await claimEarnings(request)
  const due = total((await readEarnings(request)).dues, ({ amount }) => amount)
  if (due >= collectedMin)
    throw stakeKept(
      `owners cannot pay ${amountText(due)} INXT that this edge has earned`,
      'Try again when the accounts in `inxt earnings show` have funds',
    )
  return total(
    collected.flatMap(({ dues }) => dues),
    ({ payable }) => payable,
  )
}

function stakeKept(what: string, remedy: string): Fault {
  return new Fault('payment/refused', what, {
    meaning: 'The stake was not withdrawn, because the edge could collect nothing afterwards.',
    hint: `${remedy}, or forfeit the earnings with --discard-earnings.`,
  })
}
