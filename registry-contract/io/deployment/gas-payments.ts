// Gas of the payments for edges, for the table in docs/reference/contracts.md.
//
// The first bill of an edge for an account stores a new word, so `firstClaim` costs more than a later `claim`.
// `claimEach` is one account's share of a later claim for 20 accounts.

import type { ContractName } from '../../deployment/contract-addresses.ts'
import type { Receipt, Wallet } from '../wallet/wallet.ts'
import type { Devchain } from './testing-chain.ts'

const batch = 20

/** Sends one call of one contract. */
export type Send = (from: Wallet, to: ContractName, call: string, ...values: unknown[]) => Promise<Receipt>

type Keep = (call: string, receipt: Promise<Receipt>, shares?: number) => Promise<void>

/** Account 0 must own the edge `peerKey`, among the first 128 entries. */
export async function measurePayments(
  chain: Devchain,
  send: Send,
  keep: Keep,
  peerKey: string,
): Promise<void> {
  const { PaymentAccounts } = chain.addresses.contracts
  const [edge, ...payers] = await Promise.all(Array.from({ length: batch + 1 }, (_, i) => chain.wallet(i)))
  const from = (await edge!.now()) - 3600
  const prices = [10n ** 16n, 10n ** 16n, 10n ** 17n, 10n ** 17n]
  for (const [i, payer] of payers.entries()) {
    await chain.rpc.call('anvil_setBalance', [payer.address, `0x${(10n ** 20n).toString(16)}`])
    await send(edge!, 'InxtToken', 'transfer', payer.address, 10n ** 21n)
    await send(payer, 'InxtToken', 'approve', PaymentAccounts!.address, 10n ** 24n)
    const deposit = send(payer, 'PaymentAccounts', 'deposit', payer.address, 10n ** 20n)
    await (i === 1 ? keep('deposit', deposit) : deposit)
    await send(payer, 'PaymentAccounts', 'setDailyMax', 10n ** 19n)
    const terms = send(payer, 'EdgePayments', 'setTerms', from, prices, [[10n ** 18n, 0, 2n ** 128n - 1n]])
    await (i === 1 ? keep('setTerms', terms) : terms)
  }
  const claim = (turn: number, count: number): Promise<Receipt> => {
    const bills = payers
      .slice(0, count)
      .map(({ address }) => [address, from + turn, from + turn + 1, 10n ** 15n + 1n])
    return send(edge!, 'EdgePayments', 'claim', peerKey, edge!.address, bills)
  }
  await keep('firstClaim', claim(0, 1))
  await keep('claim', claim(1, 1))
  await claim(2, batch)
  await keep('claimEach', claim(3, batch), batch)
}
