// `inxt wallet send`: sends INXT or ETH to another account.

import { Interface } from 'ethers/abi'
import { Fault } from '../../../base/fault.ts'
import { amountText, parseAmount } from '../../../base/text/token-amount.ts'
import { payingTeam } from '../../../client/team/change-open-team.ts'
import { requireAddress } from '../../../client/wallet/parse-address.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { tokenCalls } from '../../../registry-contract/deployment/contract-functions.ts'
import type { Call } from '../../../registry-contract/io/wallet/contract-reader.ts'
import { callAsTeam } from '../../../registry-contract/io/wallet/team-transactions.ts'
import { openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { type SendingOptions, sendSteps } from './send-steps.ts'

const calls = new Interface(tokenCalls)

/** Refuses a contract that would keep the amount forever. Only the treasury takes INXT, and only the sale ETH. */
export function requireReceiver({ contracts }: Addresses, to: string, currency: 'inxt' | 'eth'): void {
  const found = Object.entries(contracts).find(([, { address }]) => address === to)
  if (found === undefined || found[0] === (currency === 'inxt' ? 'Treasury' : 'TokenSale')) return
  throw new Fault('input/invalid', `${to} is the contract ${found[0]}: what is sent to it is lost.`, {
    hint: 'Give the address of an account.',
  })
}

export function requireAmount(text: string): bigint {
  const wei = parseAmount(text)
  if (wei !== undefined) return wei
  throw new Fault('input/invalid', `${JSON.stringify(text)} is not an amount`, {
    hint: 'Use a positive number such as 0.5.',
  })
}

export async function walletSend(
  recipient: string,
  amount: string,
  options: SendingOptions & { currency: 'inxt' | 'eth'; team?: string },
): Promise<void> {
  const { currency } = options
  const to = requireAddress(recipient, 'an address')
  const wei = requireAmount(amount)
  await using chain = await openChainFor(options)
  requireReceiver(chain.addresses, to, currency)
  const wallet = await chain.openWallet()
  const from =
    options.team === undefined ? wallet.address : await payingTeam(chain, options.team, wallet.address)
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
  const { transaction } = (await sendSteps(wallet, [step], options, isOwn ? inxt : undefined))[0]!
  if (options.json) return printJson({ from, to, currency, amountWei: `${wei}`, transaction })
  createTerminal().line(`  transaction ${transaction}\n`)
}
