// What only the edges can tell an owner about an account: its debts, the sites that they refuse, and which are gone.

import { withoutFault } from '../../../base/fault.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { admissionFindings, edgesToAsk, findingText } from '../../../client/edges/dwindling-edges.ts'
import { batchSize, inBatches } from '../../../client/edges/in-batches.ts'
import { findRefusals } from '../../../client/edges/refused-sites.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { signsSilently } from '../../../client/wallet/signs-silently.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { total } from '../../../registry-contract/payments/bills.ts'
import { outlierFactor } from '../../../registry-contract/payments/choose-edges.ts'
import { isLow } from '../../../registry-contract/payments/funds.ts'
import type { AccountState } from './account-overview.ts'
import { paidEdgeFindings } from './gone-edges.ts'
import type { OwnerAccount } from './owner-account.ts'

/** Edges need a minute to notice that a cause has `ended`. */
export async function refusalWarnings(
  chain: OpenChain,
  { names = [], edges }: AccountState,
  ended?: string,
): Promise<string[]> {
  const sites = names.map(({ name }) => name)
  return (await findRefusals(chain, sites, edges))
    .filter(({ cause }) => ended === undefined || cause !== ended)
    .map(({ what, hint }) => `Edge ${what}. ${hint}`)
}

/** Edges answer a limited number of such questions, so only the first sites are covered. */
export async function goneEdgeWarnings(
  account: OwnerAccount,
  { names = [] }: AccountState,
): Promise<string[]> {
  const asked = await edgesToAsk(account.chain)
  const admitted = names.slice(0, batchSize).map(({ name }) => admissionFindings(asked, name))
  const findings = await Promise.all([paidEdgeFindings(account, asked), ...admitted])
  return findings
    .flat()
    .filter(({ level }) => level !== 'advice')
    .map(findingText)
}

/** Edges do not bill an empty account, so the chain knows only a part of its debt. The rest needs a signature. */
export async function debtWarnings(account: OwnerAccount, unlocked?: Wallet): Promise<string[]> {
  const { chain } = account
  const { payer, funds, terms, contracts } = account.state
  if (terms === undefined || !isLow(funds)) return []
  const wallet = unlocked ?? ((await signsSilently(chain)) ? await chain.usedWallet() : undefined)
  const { reviewEdges } = await import('./review-edges.ts')
  const review =
    wallet?.address === payer
      ? await reviewEdges(account, wallet, outlierFactor).catch(withoutFault)
      : undefined
  if (review?.debt) return [`The account owes edges ${amountText(review.debt)} INXT more than it has.`]
  const standings = await inBatches([...terms.caps.keys()], entry => contracts.standing(entry, payer, []))
  const owed = total(standings, standing => standing.owed)
  const rest = '`inxt account review` shows what edges have not billed yet.'
  if (owed > 0n) return [`The account owes ${amountText(owed)} INXT for earlier bills. ${rest}`]
  return funds.balance === 0n && review === undefined ? [`The account may have debts. ${rest}`] : []
}
