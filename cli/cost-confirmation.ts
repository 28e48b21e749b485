// Shows the cost of transactions and asks for consent before anything is spent.
//
// With `--json`, table and prompt go to standard error. Without a terminal there is no prompt, so nothing is spent
// unless `--yes` is given.

import { createInterface } from 'node:readline/promises'
import { Fault } from '../base/fault.ts'
import { amountText } from '../base/text/token-amount.ts'
import { type CostSummary, type Expense, gasCostMax } from '../client/wallet/gas-cost.ts'
import type { Call } from '../registry-contract/io/wallet/contract-reader.ts'
import type { Receipt, Wallet } from '../registry-contract/io/wallet/wallet.ts'
import { createTerminal, quiet, type Terminal } from './terminal.ts'

/** Faults: wallet/empty if the balance is too low, wallet/refused without consent. */
export async function confirmCost(cost: CostSummary, terminal: Terminal, yes: boolean): Promise<void> {
  const { expenses, gasPrice, payer } = cost
  const gas = expenses.reduce((sum, expense) => sum + BigInt(expense.gas), 0n)
  const inxt = expenses.reduce((sum, expense) => sum + expense.inxt, 0n)
  const row = (what: string, units: bigint, amount: bigint): string[] => [
    what,
    units.toLocaleString('en'),
    amountText(units * gasPrice.now),
    amount === 0n ? '' : amountText(amount),
  ]
  terminal.line()
  const rows = expenses.map(expense => row(expense.what, BigInt(expense.gas), expense.inxt))
  const total = row('total', gas, inxt)
  terminal.table(['', 'gas', 'ETH, about', 'INXT'], rows.length > 1 ? [...rows, total] : rows)
  const balances = [`${amountText(cost.eth, 'down')} ETH`]
  if (cost.inxt !== undefined) balances.push(`${amountText(cost.inxt, 'down')} INXT`)
  terminal.line(
    `\n  At most ${amountText(gasCostMax(cost))} ETH for gas. ${payer} has ${balances.join(', ')}.`,
  )
  requireBalance(cost, gas * gasPrice.now, inxt)
  if (!yes) await promptForConsent()
  terminal.line()
}

export interface SpendingOptions {
  readonly yes: boolean
  readonly json: boolean
}

/** Sends one call after consent to its cost. `what` is its title in the table and in the progress. Faults as above. */
export async function sendConfirmed(
  wallet: Wallet,
  what: string,
  call: Call,
  options: SpendingOptions,
): Promise<Receipt> {
  await confirmExpenses(wallet, [{ what, gas: await wallet.estimate(call), inxt: 0n }], options)
  return (options.json ? quiet : createTerminal()).step(what, () => wallet.send(call))
}

/** `inxt` is the balance of the wallet, for expenses in INXT. Faults as above. */
export async function confirmExpenses(
  wallet: Wallet,
  expenses: readonly Expense[],
  options: SpendingOptions,
  inxt?: bigint,
): Promise<void> {
  const [gasPrice, eth] = await Promise.all([wallet.gasPrice(), wallet.balance()])
  const cost = { expenses, gasPrice, eth, ...(inxt !== undefined && { inxt }), payer: wallet.address }
  await confirmSpending(
    wallet,
    cost,
    createTerminal(options.json ? process.stderr : process.stdout),
    options.yes,
  )
}

/** The wallet then spends no more on gas than the payer was shown. Faults as above. */
export async function confirmSpending(
  wallet: Pick<Wallet, 'limitGasCost'>,
  cost: CostSummary,
  terminal: Terminal,
  yes: boolean,
): Promise<void> {
  await confirmCost(cost, terminal, yes)
  wallet.limitGasCost(gasCostMax(cost))
}

function requireBalance(cost: CostSummary, wei: bigint, inxt: bigint): void {
  const fail = (currency: string, balance: bigint, needed: bigint): never => {
    const has = `${cost.payer} has ${amountText(balance, 'down')} ${currency}`
    throw new Fault('wallet/empty', `${has}; this costs ${amountText(needed)} ${currency}.`, {
      hint: `Send ${currency} to ${cost.payer} and run the same command again.`,
    })
  }
  if (cost.eth < wei) fail('ETH', cost.eth, wei)
  if (cost.inxt !== undefined && cost.inxt < inxt) fail('INXT', cost.inxt, inxt)
}

async function promptForConsent(): Promise<void> {
  if (!process.stdin.isTTY) {
    throw new Fault(
      'wallet/refused',
      'Nothing was sent: standard input is not a terminal, so no prompt is possible.',
      {
        hint: 'Use --yes to accept the cost without a prompt.',
      },
    )
  }
  if (!(await askYesOrNo('  Continue?')))
    throw new Fault('wallet/refused', 'Nothing was sent.', { hint: 'Answer y, or use --yes.' })
}

export async function askYesOrNo(question: string): Promise<boolean> {
  using input = createInterface({ input: process.stdin, output: process.stderr })
  return /^y(es)?$/i.test((await input.question(`${question} [y/N] `)).trim())
}
