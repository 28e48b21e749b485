// Sends the transactions of a command, with the terminal for their cost and their progress.

import * as sending from '../../../client/wallet/send-steps.ts'
import type { Receipt, Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { payerOf } from '../../cost-confirmation.ts'
import type { AccountOptions } from '../../open-chain.ts'

export interface SendingOptions extends AccountOptions {
  yes: boolean
  json: boolean
}

export type Step = sending.Step

export function sendSteps(
  wallet: Wallet,
  steps: readonly Step[],
  options: Pick<SendingOptions, 'yes' | 'json'>,
  inxt?: bigint,
): Promise<Receipt[]> {
  return sending.sendSteps(payerOf(options), wallet, steps, inxt)
}
