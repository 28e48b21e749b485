// Sends the transactions of a command one after the other, after one consent to the cost of all.

import type { Call } from '../../../registry-contract/io/wallet/contract-reader.ts'
import type { Attempt, Receipt, Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { confirmExpenses } from '../../cost-confirmation.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { createTerminal, quiet } from '../../terminal.ts'

export interface SendingOptions extends AccountOptions {
  yes: boolean
  json: boolean
}

export interface Step {
  /** The table of costs shows this title, and so does the progress unless there is `done`. */
  readonly what: string
  readonly done?: string
  readonly call: Call
  /** The unit is INXT wei. */
  readonly inxt?: bigint
  readonly attempt?: Attempt
}

/** `inxt` is the balance of the wallet, if it is to be shown. Printed transactions are only estimated. */
export async function sendSteps(
  wallet: Wallet,
  steps: readonly Step[],
  options: Pick<SendingOptions, 'yes' | 'json'>,
  inxt?: bigint,
): Promise<Receipt[]> {
  const expenses = await Promise.all(
    steps.map(async ({ what, call, inxt = 0n }) => {
      return { what, gas: await wallet.estimate(call), bytes: call.data.length / 2, inxt }
    }),
  )
  wallet.print?.(steps.map(({ call }) => call))
  await confirmExpenses(wallet, expenses, options, inxt)
  const terminal = options.json ? quiet : createTerminal()
  const receipts: Receipt[] = []
  for (const { what, done = what, call, attempt } of steps)
    receipts.push(await terminal.step(done, () => wallet.send(call, attempt)))
  return receipts
}
