// Takes out of the sale of INXT what the wallet bought, or its ETH if the sale failed.

import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { amountText } from '../../base/text/token-amount.ts'
import { confirmContracts } from '../../registry-contract/io/deployment/confirm-contracts.ts'
import { type Purchase, purchaseOf, takeCall } from '../../registry-contract/io/wallet/token-sale.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { sendWithConsent } from './cost-consent.ts'

export interface ClaimedPurchase {
  readonly address: string
  readonly inxtWei: bigint
  readonly ethWei: bigint
  readonly transaction: string
}

/** Takes the bought INXT after a sale, or the ETH if it failed. Faults: input/invalid, wallet/*, chain/*. */
export async function claimPurchase(request: SignedRequest): Promise<ClaimedPurchase> {
  await using chain = await openChainOf(request, request.network.edges)
  const sale = chain.addresses.format === 1 ? undefined : chain.addresses.contracts.TokenSale?.address
  if (sale === undefined) throw new Fault('input/invalid', 'This network does not sell INXT.')
  await confirmContracts(chain.rpc, chain.addresses, ['TokenSale'])
  const wallet = await chain.openWallet()
  const now = Math.max((await wallet.now()) * 1000, realClock.now())
  const purchase = await purchaseOf(wallet, sale, wallet.address, now)
  const what = requireDue(purchase, wallet.address)
  const amount =
    what === 'claim'
      ? `${amountText(purchase.tokens, 'down')} INXT`
      : `${amountText(purchase.paid, 'down')} ETH`
  const title =
    what === 'claim' ? `take ${amount} out of the sale` : `take back ${amount}, as the sale failed`
  const call = takeCall(sale, what)
  const { transaction } = await sendWithConsent(request, wallet, title, call)
  const [inxtWei, ethWei] = what === 'claim' ? [purchase.tokens, 0n] : [0n, purchase.paid]
  return { address: wallet.address, inxtWei, ethWei, transaction }
}

function requireDue({ state, closesAt, refundsEndAt }: Purchase, buyer: string): 'claim' | 'refund' {
  const day = (at: number): string => new Date(at).toISOString().slice(0, 16).replace('T', ' ')
  switch (state) {
    case 'claim':
    case 'refund':
      return state
    case 'open':
      throw new Fault('input/invalid', `The sale is open until ${day(closesAt)} UTC.`, {
        hint: 'Run the same command again when the sale has ended.',
      })
    case 'late':
      throw new Fault('input/invalid', `The sale failed, and refunds ended at ${day(refundsEndAt)} UTC.`)
    case 'none':
      throw new Fault('input/invalid', `The sale owes ${buyer} nothing.`, {
        hint: 'Specify the wallet that paid with --wallet.',
      })
  }
}
