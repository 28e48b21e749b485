// Shows the cost of transactions and asks for consent before anything is spent.
//
// With `--json`, table and prompt go to standard error. Without a terminal there is no prompt, so nothing is spent
// unless `--yes` is given.

import { createInterface } from 'node:readline/promises'
import { Fault } from '../base/fault.ts'
import { amountText } from '../base/text/token-amount.ts'
import type { CostQuestion } from '../client/question.ts'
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
  const fee = layer1Fee(cost)
  const wei = gas * gasPrice.now + fee
  const row = (what: string, units: bigint | undefined, eth: bigint, amount = 0n): CostRow => ({
    what,
    gas: units?.toLocaleString('en') ?? '',
    eth: amountText(eth),
    inxt: amount === 0n ? '' : amountText(amount),
  })
  const rows = expenses.map(one => row(one.what, BigInt(one.gas), BigInt(one.gas) * gasPrice.now, one.inxt))
  if (fee > 0n) rows.push(row('fee for layer 1', undefined, fee))
  if (rows.length > 1) rows.push(row('total', gas, wei, inxt))
  const priceMax = guessedPriceMax(cost)
  const question: CostQuestion = {
    kind: 'cost',
    expenses: rows,
    ethMax: amountText(gasCostMax(cost)),
    gweiMax: priceMax === undefined ? undefined : amountText(priceMax * 10n ** 9n),
    payer,
    balance: {
      eth: amountText(cost.eth, 'down'),
      inxt: cost.inxt === undefined ? undefined : amountText(cost.inxt, 'down'),
    },
  }
  if (currentCaller() === undefined) printCost(terminal, rows, question)
  requireBalance(cost, wei, inxt)
  if (!yes) await promptForConsent(question)
  terminal.line()
}

type CostRow = CostQuestion['expenses'][number] & { readonly gas: string }

function printCost(terminal: Terminal, rows: readonly CostRow[], question: CostQuestion): void {
  const { ethMax, gweiMax, payer, balance } = question
  terminal.line()
  terminal.table(
    ['', 'gas', 'ETH, about', 'INXT'],
    rows.map(({ what, gas, eth, inxt }) => [what, gas, eth, inxt]),
  )
  const tokens = balance.inxt === undefined ? '' : `, ${balance.inxt} INXT`
  terminal.line(`\n  At most ${ethMax} ETH for gas. ${payer} has ${balance.eth} ETH${tokens}.`)
  if (gweiMax !== undefined)
    terminal.line(
      `  Not all of the gas can be estimated yet. If more is needed, it costs at most ${gweiMax} gwei a gas.`,
    )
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

async function promptForConsent(question: CostQuestion): Promise<void> {
  if (!canAsk()) {
    throw new Fault(
      'wallet/refused',
      'Nothing was sent: standard input is not a terminal, so no prompt is possible.',
      {
        hint: 'Use --yes to accept the cost without a prompt.',
      },
    )
  }
  if (!(await (currentCaller()?.ask(question) ?? askYesOrNo('  Continue?'))))
    throw new Fault('wallet/refused', 'Nothing was sent.', { hint: 'Answer y, or use --yes.' })
}

/** Asks before a change that costs nothing, but cannot be undone. Fault input/declined. */
export async function requireConsent(yes: boolean): Promise<void> {
  if (yes || (canAsk() && (await askYesOrNo('  Continue?')))) return
  throw new Fault('input/declined', 'Nothing was changed.')
}

export async function askYesOrNo(question: string): Promise<boolean> {
  const caller = currentCaller()
  if (caller !== undefined) return caller.ask({ kind: 'consent', text: question.trim() })
  using input = createInterface({ input: process.stdin, output: process.stderr })
  return /^y(es)?$/i.test((await input.question(`${question} [y/N] `)).trim())
}
