// The calls that deposit INXT for edges and set the rules of an account.

import { Fault } from '../../base/fault.ts'
import { amountText } from '../../base/text/token-amount.ts'
import type { Account, Approvers } from '../../registry-contract/payments/io/payment-contract.ts'
import { accountInterface } from '../../registry-contract/payments/io/payment-contract.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { chooseApprovers } from './choose-approvers.ts'

export interface AccountRules {
  /** Most that all edges together may take a day, in INXT wei. */
  readonly dailyMax?: bigint | undefined
  /** Approvers are the accounts that the servers of edges use. */
  readonly approvers?: readonly string[] | undefined
}

/** A deposit lasts at least so long, unless the owner sets another maximum. */
const daysDefault = 30n

export function accountCall(name: string, ...values: unknown[]): string {
  return accountInterface.encodeFunctionData(name, values)
}

/** Calls for the rules that are given, and for those that a new account lacks. Faults as `chooseApprovers`. */
export async function ruleCalls(
  chain: OpenChain,
  account: Account,
  { dailyMax, approvers }: AccountRules,
  dailyDefault = 0n,
): Promise<string[]> {
  const calls: string[] = []
  if (dailyMax !== undefined) calls.push(accountCall('setDailyMax', dailyMax))
  else if (account.dailyMax === 0n) calls.push(accountCall('setDailyMax', dailyDefault))
  if (approvers !== undefined || account.approversFrom === 0) {
    const { needed, keys }: Approvers = await chooseApprovers(chain, approvers)
    calls.push(accountCall('setApprovers', [needed, keys]))
  }
  return calls
}

/** `amount` in INXT wei. Faults as above. */
export async function depositCalls(
  chain: OpenChain,
  payer: string,
  account: Account,
  amount: bigint,
  rules: AccountRules = {},
): Promise<string[]> {
  return [
    accountCall('deposit', payer, amount),
    ...(await ruleCalls(chain, account, rules, amount / daysDefault)),
  ]
}

/**
 * Takes the withdrawal that is due, or announces one of `amount` INXT wei, by default of everything. `now` in seconds.
 * Fault `input/invalid` for more than the account has, and before the end of the term.
 */
export function withdrawal(
  { balance, leaving, withdrawableAt }: Account,
  amount: bigint | undefined,
  now: number,
): { readonly title: string; readonly call: string } {
  if (amount === undefined && withdrawableAt !== 0) {
    if (now >= withdrawableAt)
      return { title: `withdraw ${amountText(leaving, 'down')} INXT`, call: accountCall('withdraw') }
    const day = new Date(withdrawableAt * 1000).toISOString().slice(0, 16).replace('T', ' ')
    throw new Fault('input/invalid', `The withdrawal is due at ${day} UTC.`, {
      hint: 'Until then edges can still collect what they earned. Try again later.',
    })
  }
  const wanted = amount ?? balance
  if (wanted === 0n || wanted > balance)
    throw new Fault('input/invalid', `The account has only ${amountText(balance, 'down')} INXT.`)
  const title = `announce a withdrawal of ${amountText(wanted, 'down')} INXT`
  return { title, call: accountCall('announceWithdrawal', wanted) }
}
