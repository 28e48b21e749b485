// Sends INXT or ETH to another account.

import { Interface } from 'ethers/abi'
import { formatEther } from 'ethers/utils'
import { Fault } from '../../base/fault.ts'
import { amountText } from '../../base/text/token-amount.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { tokenCalls } from '../../registry-contract/deployment/contract-functions.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import { callAsTeam } from '../../registry-contract/io/wallet/team-transactions.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { payingTeam } from '../team/change-open-team.ts'
import { requireAddress } from './parse-address.ts'
import { sendSteps } from './send-steps.ts'

export interface FundsRequest extends SignedRequest {
  readonly to: string
  readonly currency: 'inxt' | 'eth'
  readonly amountWei: bigint
  /** Team that pays instead of the signer. */
  readonly team?: string | undefined
}

const calls = new Interface(tokenCalls)

/** Refuses a contract that would keep the amount forever. Only the treasury takes INXT, and only the sale ETH. */
export function requireReceiver({ contracts }: Addresses, to: string, currency: 'inxt' | 'eth'): void {
  const found = Object.entries(contracts).find(([, { address }]) => address === to)
  if (found === undefined || found[0] === (currency === 'inxt' ? 'Treasury' : 'TokenSale')) return
  throw new Fault('input/invalid', `${to} is the contract ${found[0]}: what is sent to it is lost.`, {
    hint: 'Give the address of an account.',
  })
}

/** Sends INXT or ETH to an account. Faults: input/invalid, access/denied, wallet/*, chain/*. */
export async function sendFunds(
  request: FundsRequest,
): Promise<{ from: string; to: string; transaction: string }> {
  const { currency, amountWei: wei } = request
  const to = requireAddress(request.to, 'an address')
  if (currency !== 'inxt' && currency !== 'eth')
    throw new Fault('input/invalid', 'the currency must be inxt or eth')
  if (typeof wei !== 'bigint' || wei <= 0n)
    throw new Fault('input/invalid', 'amountWei must be a positive bigint')
  const amount = formatEther(wei).replace(/\.0$/, '')
  await using chain = await openChainOf(request, request.network.edges)
  requireReceiver(chain.addresses, to, currency)
  const wallet = await chain.openWallet()
  const from =
    request.team === undefined ? wallet.address : await payingTeam(chain, request.team, wallet.address)
  const { eth, inxt } = await chain.balancesOf(from)
  const balance = currency === 'eth' ? eth : inxt
  if (balance < wei) {
    const name = currency.toUpperCase()
    throw new Fault('wallet/empty', `${from} has ${amountText(balance, 'down')} ${name}, not ${amount}`)
  }
  const token = chain.addresses.contracts.InxtToken.address
  const call: Call =
    currency === 'eth'
      ? { to, data: '0x', value: `0x${wei.toString(16)}` }
      : { to: token, data: calls.encodeFunctionData('transfer', [to, wei]) }
  const what = `send ${amount} ${currency.toUpperCase()} to ${to}`
  const isOwn = from === wallet.address
  const paid = isOwn ? { call, inxt: currency === 'eth' ? 0n : wei } : { call: callAsTeam(from, call) }
  const step = { what, ...paid, attempt: { isPayment: true } }
  const { transaction } = (await sendSteps(request, wallet, [step], isOwn ? inxt : undefined))[0]!
  return { from, to, transaction }
}
