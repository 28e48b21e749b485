// Gas of the payments for edges, for the table in docs/reference/contracts.md.
//
// Two of three approvers sign. Six edges share a word of storage, and the first claim of all six stores a new one
// (17,100 more), so `firstClaim` is the first one of another edge. `claimEach` is one account's share of a voucher for
// 20 accounts.

import { Interface } from 'ethers/abi'
import type { ContractName } from '../../deployment/contract-addresses.ts'
import { edgePaymentCalls } from '../../deployment/contract-functions.ts'
import { type Bill, type Voucher, voucherTypes } from '../../payments/voucher.ts'
import type { Receipt, Wallet } from '../wallet/wallet.ts'
import type { Devchain } from './testing-chain.ts'

const batch = 20
const payments = new Interface(edgePaymentCalls)

/** Sends one call of one contract. */
export type Send = (from: Wallet, to: ContractName, call: string, ...values: unknown[]) => Promise<Receipt>

type Keep = (call: string, receipt: Promise<Receipt>, shares?: number) => Promise<void>

export async function measurePayments(chain: Devchain, send: Send, keep: Keep): Promise<void> {
  const { PaymentAccounts, EdgePayments } = chain.addresses.contracts
  const [edge, ...payers] = await Promise.all(Array.from({ length: batch + 1 }, (_, i) => chain.wallet(i)))
  const signers = payers.slice(0, 3).sort((a, b) => (a.address < b.address ? -1 : 1))
  const approvers = [2, signers.map(({ address }) => address)]
  const open = async (payer: Wallet, i: number): Promise<void> => {
    await chain.rpc.call('anvil_setBalance', [payer.address, `0x${(10n ** 20n).toString(16)}`])
    await send(edge!, 'InxtToken', 'transfer', payer.address, 10n ** 21n)
    await send(payer, 'InxtToken', 'approve', PaymentAccounts!.address, 10n ** 24n)
    const deposit = send(payer, 'PaymentAccounts', 'deposit', payer.address, 10n ** 20n)
    await (i === 1 ? keep('deposit', deposit) : deposit)
    await send(payer, 'PaymentAccounts', 'setDailyMax', 10n ** 19n)
    await send(payer, 'PaymentAccounts', 'setApprovers', approvers)
  }
  for (const [i, payer] of payers.entries()) await open(payer, i)

  const from = await edge!.now()
  const claim = async (turn: number, count: number, entry = 1): Promise<Receipt> => {
    const bills: Bill[] = payers
      .slice(0, count)
      .map(({ address }) => ({ payer: address, amount: 10n ** 15n + 1n }))
    const voucher: Voucher = {
      entry,
      payee: payers[0]!.address,
      start: from + turn,
      end: from + turn + 1,
      bills,
    }
    const { chainId } = chain.addresses
    const domain = {
      name: 'INXT EdgePayments',
      version: '1',
      chainId,
      verifyingContract: EdgePayments!.address,
    }
    const signed = { domain, types: voucherTypes, message: { ...voucher } }
    const signatures = await Promise.all(signers.slice(0, 2).map(signer => signer.signTyped(signed)))
    const all = `0x${signatures.map(signature => signature.slice(2)).join('')}`
    const data = payments.encodeFunctionData('claim', [voucher, approvers, all])
    return edge!.send({ to: EdgePayments!.address, data })
  }
  await claim(0, 1)
  await keep('firstClaim', claim(0, 1, 2))
  await keep('claim', claim(1, 1))
  await keep('claimEach', claim(2, batch), batch)
}
