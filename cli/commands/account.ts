// `inxt account`: the deposit from which the owner of sites pays edges.
//
// One deposit serves all edges. Its rules take the place of a signature for each payment: the most that edges may take
// a day, and edges that must approve their bills (PaymentAccounts.sol).

import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { amountText, parseAmount } from '../../base/text/token-amount.ts'
import {
  type AccountRules,
  accountCall,
  depositCalls,
  ruleCalls,
  withdrawal,
} from '../../client/payments/account-calls.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { createPayment } from '../../registry-contract/io/wallet/pay-with-permit.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import { fundedUntil } from '../../registry-contract/payments/credit.ts'
import {
  type Account,
  type Approvers,
  accountInterface,
  type PaymentContracts,
  paymentContracts,
  readAccount,
  readApprovers,
} from '../../registry-contract/payments/io/payment-contract.ts'
import { confirmExpenses } from '../cost-confirmation.ts'
import { type AccountOptions, openChainFor } from '../open-chain.ts'
import { createTerminal, printJson, quiet } from '../terminal.ts'
import { requireAddress } from './wallet/parse-address.ts'

interface Spending extends AccountOptions {
  yes: boolean
  json: boolean
}

interface RuleOptions {
  dailyMax?: string
  approvers?: string
}

const newestTime = async (wallet: Pick<Wallet, 'now'>): Promise<number> =>
  Math.max(await wallet.now(), Math.floor(realClock.now() / 1000))

function requireAmount(text: string): bigint {
  const amount = parseAmount(text)
  if (amount !== undefined) return amount
  throw new Fault('input/invalid', `${JSON.stringify(text)} is not an amount`, {
    hint: 'Write a positive decimal number, such as 12.5.',
  })
}

interface State {
  readonly payer: string
  readonly account: Account
  readonly approvers: Approvers | undefined
  readonly now: number
}

async function stateOf(chain: OpenChain, contracts: PaymentContracts, payer: string): Promise<State> {
  const { reader } = chain
  const [account, now] = await Promise.all([readAccount(reader, contracts, payer), newestTime(reader)])
  const isApproved = account.approversFrom !== 0
  const approvers = isApproved ? await readApprovers(reader, contracts, account.approversId) : undefined
  return { payer, account, approvers, now }
}

/** The warning comes this long before the account is empty. It is the withdrawal term of most networks. */
const warningS = 7 * 86_400

const dayText = (seconds: number): string =>
  new Date(seconds * 1000).toISOString().slice(0, 16).replace('T', ' ')

function show(
  { payer, account, approvers, now }: State,
  options: { json: boolean },
  transaction?: string,
): void {
  const { balance, available, dailyMax, leaving, withdrawableAt } = account
  const until = fundedUntil(account, now)
  if (options.json) {
    printJson({
      address: payer,
      balanceWei: `${balance}`,
      availableWei: `${available}`,
      dailyMaxWei: `${dailyMax}`,
      fundedUntil: until === undefined ? null : new Date(until * 1000).toISOString(),
      withdrawal:
        withdrawableAt === 0
          ? null
          : { wei: `${leaving}`, at: new Date(withdrawableAt * 1000).toISOString() },
      approvers: approvers ?? null,
      ...(transaction !== undefined && { transaction }),
    })
    return
  }
  const terminal = createTerminal()
  const rows: [string, string][] = [
    ['account', payer],
    ['balance', `${amountText(balance, 'down')} INXT`],
    ['edges take', dailyMax === 0n ? 'nothing' : `at most ${amountText(dailyMax)} INXT a day`],
  ]
  if (until !== undefined) rows.push(['funded until', `${dayText(until)} UTC at least`])
  if (withdrawableAt !== 0)
    rows.push(['withdrawal', `${amountText(leaving)} INXT from ${dayText(withdrawableAt)} UTC on`])
  if (approvers !== undefined) {
    const { needed, keys } = approvers
    rows.push(['approvers', `${needed} of these ${keys.length} edges must sign a bill`])
    rows.push(...keys.map((key): [string, string] => ['', key]))
  }
  terminal.line()
  for (const [what, text] of rows) terminal.line(`  ${terminal.paint('dim', what.padEnd(14))}${text}`)
  if (until !== undefined && until - now < warningS)
    terminal.line(
      `  ${terminal.paint('yellow', 'The account is low.')} Add INXT with \`inxt account deposit\`.`,
    )
  if (transaction !== undefined)
    terminal.line(`  ${terminal.paint('dim', 'transaction'.padEnd(14))}${transaction}`)
  terminal.line()
}

/** Shows the cost, sends the calls in one transaction, and shows the account. */
async function change(
  chain: OpenChain,
  wallet: Wallet,
  title: string,
  calls: readonly string[],
  inxt: bigint,
  options: Spending,
): Promise<void> {
  const contracts = paymentContracts(chain.addresses)
  const payment = createPayment({ wallet, token: chain.addresses.contracts.InxtToken.address })
  const spender = { address: contracts.accounts, calls: accountInterface }
  const data = await payment.paying(spender, calls, inxt)
  const gas = await wallet.estimate({ to: contracts.accounts, data })
  await confirmExpenses(wallet, [{ what: title, gas, inxt }], options, await payment.balance())
  const terminal = options.json ? quiet : createTerminal()
  const { transaction } = await terminal.step(title, () => payment.pay(spender, calls, async () => inxt))
  show(await stateOf(chain, contracts, wallet.address), options, transaction)
}

function rulesOf({ dailyMax, approvers }: RuleOptions): AccountRules {
  return {
    dailyMax: dailyMax === undefined ? undefined : requireAmount(dailyMax),
    approvers: approvers?.split(',').map(one => requireAddress(one.trim(), 'an address (--approvers)')),
  }
}

export async function accountDeposit(text: string, options: Spending & RuleOptions): Promise<void> {
  const amount = requireAmount(text)
  await using chain = await openChainFor(options)
  const contracts = paymentContracts(chain.addresses)
  const wallet = await chain.openWallet()
  const state = await stateOf(chain, contracts, wallet.address)
  const calls = await depositCalls(chain, wallet.address, state.account, amount, rulesOf(options))
  await change(chain, wallet, `deposit ${amountText(amount)} INXT`, calls, amount, options)
}

export async function accountSet(options: Spending & RuleOptions): Promise<void> {
  if (options.dailyMax === undefined && options.approvers === undefined)
    throw new Fault('input/invalid', 'There is nothing to set.', { hint: 'Use --daily-max or --approvers.' })
  await using chain = await openChainFor(options)
  const wallet = await chain.openWallet()
  const state = await stateOf(chain, paymentContracts(chain.addresses), wallet.address)
  const calls = await ruleCalls(chain, state.account, rulesOf(options))
  await change(chain, wallet, 'change the rules of the account', calls, 0n, options)
}

/** Announces a withdrawal, or takes the one that is due. */
export async function accountWithdraw(
  text: string | undefined,
  options: Spending & { cancel: boolean },
): Promise<void> {
  await using chain = await openChainFor(options)
  const contracts = paymentContracts(chain.addresses)
  const wallet = await chain.openWallet()
  const { account, now } = await stateOf(chain, contracts, wallet.address)
  const { title, call } = options.cancel
    ? { title: 'cancel the withdrawal', call: accountCall('announceWithdrawal', 0) }
    : withdrawal(account, text === undefined ? undefined : requireAmount(text), now)
  await change(chain, wallet, title, [call], 0n, options)
}

export async function accountShow(
  address: string | undefined,
  options: AccountOptions & { json: boolean },
): Promise<void> {
  await using chain = await openChainFor(options)
  const payer =
    address === undefined
      ? ((await readWalletAddress(chain.walletFile)) ?? (await chain.openWallet()).address)
      : requireAddress(address, 'an address')
  show(await stateOf(chain, paymentContracts(chain.addresses), payer.toLowerCase()), options)
}
