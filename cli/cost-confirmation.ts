// Shows the cost of transactions and asks for consent before anything is spent.
//
// With `--json`, table and prompt go to standard error. Without a terminal there is no prompt, so nothing is spent
// unless `--yes` is given. A seller can raise the price of INXT at any time, so `--yes` buys only up to a limit.

import { createInterface } from 'node:readline/promises'
import { Fault } from '../base/fault.ts'
import { amountText, parseAmount } from '../base/text/token-amount.ts'
import type { Ask, ConsentQuestion, CostQuestion } from '../client/operations/question.ts'
import {
  consentToExpenses,
  costQuestion,
  requireBalance,
  sendWithConsent,
} from '../client/wallet/cost-consent.ts'
import { type CostSummary, type Expense, purchaseIn } from '../client/wallet/gas-cost.ts'
import type { Call } from '../registry-contract/io/wallet/contract-reader.ts'
import type { Receipt, Wallet } from '../registry-contract/io/wallet/wallet.ts'
import type { AccountOptions } from './open-chain.ts'
import { canAsk, isAttended } from './standard-streams.ts'
import { pauseStatusLine } from './status-line.ts'
import { noticeTerminal, resultTerminal, type Terminal } from './terminal.ts'

/** Faults: wallet/empty if the balance or `buyLimit` is too low, wallet/refused without consent. */
export async function confirmCost(
  cost: CostSummary,
  terminal: Terminal,
  yes: boolean,
  buyLimit?: string,
): Promise<'buy' | undefined> {
  const question = costQuestion(cost)
  if (question === undefined) return undefined
  printCost(terminal, question)
  requireBalance(cost)
  if (yes) requireWithinLimit(purchaseIn(cost), buyLimit)
  else await promptForConsent()
  terminal.line()
  return 'buy'
}

/** The fault is the one of a network without a shop, which scripts expect. Not every command has `--buy-limit`. */
function requireWithinLimit(purchase: Expense['purchase'], buyLimit: string | undefined): void {
  if (purchase === undefined || purchase.wei <= (parseAmount(buyLimit ?? '0') ?? 0n)) return
  const [inxt, eth] = [amountText(purchase.inxt), amountText(purchase.wei)]
  const [limit, remedy] =
    buyLimit === undefined
      ? ['no INXT', `first run \`inxt shop --buy ${inxt}\``]
      : [`INXT for at most ${buyLimit} ETH`, `add --buy-limit ${eth}`]
  throw new Fault('wallet/empty', `Nothing was sent: the missing INXT costs ${eth} ETH.`, {
    meaning: `With --yes, this command buys ${limit}.`,
    hint: `To accept this price, ${remedy.replaceAll(',', '')}, or run it at a terminal without --yes.`,
  })
}

function printCost(terminal: Terminal, { expenses, ethMax, gweiMax, payer, balance }: CostQuestion): void {
  terminal.line()
  terminal.table(
    ['', 'gas', 'ETH, about', 'INXT'],
    expenses.map(({ what, gas, eth, inxt }) => [what, gas, eth, inxt]),
  )
  const tokens = balance.inxt === undefined ? '' : `, ${balance.inxt} INXT`
  terminal.line(`\n  At most ${ethMax} ETH for gas. ${payer} has ${balance.eth} ETH${tokens}.`)
  if (gweiMax !== undefined)
    terminal.line(
      `  Not all of the gas can be estimated yet. If more is needed, it costs at most ${gweiMax} gwei per unit of gas.`,
    )
}

export interface SpendingOptions {
  readonly yes: boolean
  readonly json: boolean
  /** In ETH. */
  readonly buyLimit?: string
}

export interface SendingOptions extends AccountOptions, SpendingOptions {}

/** Sends one call after consent to its cost. `what` is its title in the table and in the progress. Faults as above. */
export async function sendConfirmed(
  wallet: Wallet,
  what: string,
  call: Call,
  options: SpendingOptions,
): Promise<Receipt> {
  return sendWithConsent(payerOf(options), wallet, what, call)
}

/** `inxt` is the balance of the wallet, for expenses in INXT. Faults as above. */
export async function confirmExpenses(
  wallet: Wallet,
  expenses: readonly Expense[],
  options: SpendingOptions,
  inxt?: bigint,
): Promise<void> {
  await consentToExpenses(payerOf(options), wallet, expenses, inxt)
}

export function payerOf(options: SpendingOptions) {
  return {
    confirm: (cost: CostSummary) => confirmCost(cost, noticeTerminal(options), options.yes, options.buyLimit),
    onProgress: resultTerminal(options).onProgress,
  }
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

export interface ConsentOptions extends Partial<SpendingOptions> {
  readonly weakenProtection?: boolean
}

/** `--yes` does not weaken protection, because build servers pass it with every command. */
export function askerFor({ json = false, yes, weakenProtection }: ConsentOptions): Ask<ConsentQuestion> {
  return async ({ text, details = [], weakens, needsPerson }) => {
    if (needsPerson && !canAsk()) return false
    // The error has the details.
    if (weakens && !weakenProtection && (yes || !canAsk())) return false
    for (const line of details) noticeTerminal({ json }).line(`  ${line}`)
    return (weakens ? weakenProtection : yes && !needsPerson) || (canAsk() && (await askYesOrNo(`  ${text}`)))
  }
}

/** Returns undefined unless a person would see the question. */
export function askerAtTerminal(options: ConsentOptions & AccountOptions): Ask<ConsentQuestion> | undefined {
  return isAttended() && !options.yes && !options.print ? askerFor(options) : undefined
}

export async function askYesOrNo(question: string, hasDefault = true): Promise<boolean> {
  using _ = pauseStatusLine()
  using input = createInterface({ input: process.stdin, output: process.stderr })
  const answer = await input.question(`${question} ${hasDefault ? '[y/N]' : '[y/n]'} `).catch(error => {
    // Ctrl-C or Ctrl-D.
    if (error.name !== 'AbortError') throw error
    process.stderr.write('\n')
    throw new Fault('input/declined', 'The command was cancelled.')
  })
  input.close()
  if (!hasDefault && !/^(y(es)?|no?)$/i.test(answer.trim())) return await askYesOrNo(question, false)
  return /^y(es)?$/i.test(answer.trim())
}
