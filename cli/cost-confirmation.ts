// Shows the cost of transactions and asks for consent before anything is spent.
//
// With `--json`, table and prompt go to standard error. Without a terminal there is no prompt, so nothing is spent
// unless `--yes` is given.

import { createInterface } from 'node:readline/promises'
import { Fault } from '../base/fault.ts'
import { amountText } from '../base/text/token-amount.ts'
import {
  type CostSummary,
  type Expense,
  gasCostMax,
  guessedPriceMax,
  layer1Fee,
  limitToShown,
} from '../client/wallet/gas-cost.ts'
import type { Call } from '../registry-contract/io/wallet/contract-reader.ts'
import type { Receipt, Wallet } from '../registry-contract/io/wallet/wallet.ts'
import { canAsk, currentCaller } from './command-caller.ts'
import { noticeTerminal, resultTerminal, type Terminal } from './terminal.ts'

/** Faults: wallet/empty if the balance is too low, wallet/refused without consent. */
export async function confirmCost(cost: CostSummary, terminal: Terminal, yes: boolean): Promise<void> {
  const { expenses, gasPrice, payer } = cost
  const gas = expenses.reduce((sum, expense) => sum + BigInt(expense.gas), 0n)
  const inxt = expenses.reduce((sum, expense) => sum + expense.inxt, 0n)
  // Nothing costs anything on a private network.
  if (gasPrice.max === 0n && inxt === 0n) return
  const row = (what: string, units: bigint, amount: bigint, fee = 0n): string[] => [
    what,
    units.toLocaleString('en'),
    amountText(units * gasPrice.now + fee),
    amount === 0n ? '' : amountText(amount),
  ]
  terminal.line()
  const rows = expenses.map(expense => row(expense.what, BigInt(expense.gas), expense.inxt))
  const fee = layer1Fee(cost)
  if (fee > 0n) rows.push(['fee for layer 1', '', amountText(fee), ''])
  const total = row('total', gas, inxt, fee)
  terminal.table(['', 'gas', 'ETH, about', 'INXT'], rows.length > 1 ? [...rows, total] : rows)
  const balances = [`${amountText(cost.eth, 'down')} ETH`]
  if (cost.inxt !== undefined) balances.push(`${amountText(cost.inxt, 'down')} INXT`)
  terminal.line(
    `\n  At most ${amountText(gasCostMax(cost))} ETH for gas. ${payer} has ${balances.join(', ')}.`,
  )
  const priceMax = guessedPriceMax(cost)
  if (priceMax !== undefined) {
    const gwei = amountText(priceMax * 10n ** 9n)
    terminal.line(
      `  Not all of the gas can be estimated yet. If more is needed, it costs at most ${gwei} gwei a gas.`,
    )
  }
  requireBalance(cost, gas * gasPrice.now + fee, inxt)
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
  const expense = { what, gas: await wallet.estimate(call), bytes: call.data.length / 2, inxt: 0n }
  await confirmExpenses(wallet, [expense], options)
  return resultTerminal(options).step(what, () => wallet.send(call))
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
  await confirmSpending(wallet, cost, noticeTerminal(options), options.yes)
}

/** The wallet then spends no more on gas than the payer was shown. Faults as above. */
export async function confirmSpending(
  wallet: Pick<Wallet, 'limitGasCost' | 'print'>,
  cost: CostSummary,
  terminal: Terminal,
  yes: boolean,
): Promise<void> {
  // Whoever sends a printed transaction pays its gas, and sees the cost then.
  if (wallet.print !== undefined) return
  await confirmCost(cost, terminal, yes)
  limitToShown(wallet, cost)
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
  if (!canAsk()) {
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

/** Asks before a change that costs nothing, but cannot be undone. Fault input/declined. */
export async function requireConsent(yes: boolean): Promise<void> {
  if (yes || (canAsk() && (await askYesOrNo('  Continue?')))) return
  throw new Fault('input/declined', 'Nothing was changed.')
}

export async function askYesOrNo(question: string): Promise<boolean> {
  const caller = currentCaller()
  if (caller !== undefined) return caller.ask(question.trim())
  using input = createInterface({ input: process.stdin, output: process.stderr })
  return /^y(es)?$/i.test((await input.question(`${question} [y/N] `)).trim())
}
