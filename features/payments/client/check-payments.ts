// Checks that edges are paid for a site, or for the sites of this machine's wallet. It never asks for a passphrase.

import { isFault, withoutFault } from '../../../base/fault.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import {
  type CheckResult,
  type Checks,
  failed,
  notApplicable,
  notChecked,
  nothingFound,
  ok,
  orElse,
  warning,
} from '../../../client/checks/check-result.ts'
import { visitorsFail } from '../../../client/checks/verdict.ts'
import { findRefusals, needsAttention } from '../../../client/edges/refused-sites.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { readWalletAddress } from '../../../registry-contract/io/wallet/wallet-file.ts'
import { daysLeft } from '../../../registry-contract/payments/funds.ts'
import { overviewOf } from './account-overview.ts'
import { paidEdgeFindings } from './gone-edges.ts'
import { OwnerAccount } from './owner-account.ts'
import { recentBills } from './verify-bills.ts'

export async function checkPayments(chain: OpenChain, site: string | undefined): Promise<Checks> {
  try {
    const payer = site
      ? (await readName(chain.reader, chain.addresses, site)).owner
      : await ownAddress(chain).catch(withoutFault)
    if (!payer) return notApplicable
    const account = await OwnerAccount.read(chain, payer.toLowerCase())
    const { names, edges, funds } = await overviewOf(account)
    const sites = site ? [site] : (names?.map(({ name }) => name) ?? [])
    const refusals = (await findRefusals(chain, sites, edges))
      .filter(needsAttention)
      .map(({ isTotal, what, hint }) => (isTotal ? visitorsFail : warning)('payment', what, hint))
    const isPaying = funds.dailyMax > 0n && names?.length !== 0 && edges.length > 0
    const gone = (await paidEdgeFindings(account)).map(({ what, hint }) => warning('paid edges', what, hint))
    return orElse([...refusals, ...gone, ...(isPaying ? [await checkBalance(account)] : [])], nothingFound)
  } catch (error) {
    if (!isFault(error)) throw error
    return [notChecked('deposit', error.message, error.hint)]
  }
}

/** Only an unencrypted wallet states no address, and it opens without a passphrase. */
async function ownAddress(chain: OpenChain): Promise<string> {
  return (await readWalletAddress(chain.walletFile)) ?? (await chain.openWallet()).address
}

async function checkBalance({ chain, state }: OwnerAccount): Promise<CheckResult> {
  const { payer, funds, contracts, now } = state
  // The newest bills are enough for an estimate.
  const bills = (await recentBills(chain, contracts, payer, chain.onWarning).catch(withoutFault)) ?? []
  const balance = `${amountText(funds.balance, 'down')} INXT`
  if (daysLeft(funds, bills, now) >= 7)
    return ok('deposit', `the account's ${balance} last for more than a week`)
  const what =
    funds.balance === 0n ? 'the account is empty' : `the account's ${balance} run out within a week`
  return failed('deposit', what, 'Run `inxt account deposit AMOUNT`. `inxt account review` shows the usage.')
}
