// Sends several transactions one after the other, after one consent to the cost of all.

import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import type { Attempt, Receipt, Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { createSteps } from '../operations/progress.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { consentToExpenses } from './cost-consent.ts'

export interface Step {
  /** Title in the cost table, and in the progress display unless `done` is set. */
  readonly what: string
  readonly done?: string
  readonly call: Call
  /** In INXT wei. */
  readonly inxt?: bigint
  readonly attempt?: Attempt
  /** For a call that cannot be estimated before the earlier steps are sent. */
  readonly guessedGas?: number
}

/** `inxt` is the balance of the wallet, if it is to be shown. Printed transactions are only estimated. */
export async function sendSteps(
  payer: Pick<SignedRequest, 'confirm' | 'onProgress'>,
  wallet: Wallet,
  steps: readonly Step[],
  inxt?: bigint,
): Promise<Receipt[]> {
  const expenses = await Promise.all(
    steps.map(async ({ what, call, inxt = 0n, guessedGas }) => {
      if (guessedGas !== undefined) return { what, gas: guessedGas, isGuess: true, inxt }
      return { what, gas: await wallet.estimate(call), bytes: call.data.length / 2, inxt }
    }),
  )
  wallet.print?.(steps.map(({ call }) => call))
  await consentToExpenses(payer, wallet, expenses, inxt)
  const progress = createSteps(payer.onProgress)
  const receipts: Receipt[] = []
  for (const { what, done = what, call, attempt } of steps)
    receipts.push(await progress.step(done, () => wallet.send(call, attempt)))
  return receipts
}
