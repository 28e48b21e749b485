// `inxt wallet send`: sends INXT or ETH to another account.

import { Fault } from '../../../base/fault.ts'
import { parseAmount } from '../../../base/text/token-amount.ts'
import { requireAddress } from '../../../client/wallet/parse-address.ts'
import { sendFunds } from '../../../client/wallet/send-funds.ts'
import type { SendingOptions } from '../../cost-confirmation.ts'
import { chainRequestFor } from '../../request-for.ts'
import { createTerminal, printJson } from '../../terminal.ts'

export function requireAmount(text: string): bigint {
  const wei = parseAmount(text)
  if (wei !== undefined) return wei
  throw new Fault('input/invalid', `${JSON.stringify(text)} is not an amount`, {
    hint: 'Use a positive number such as 0.5 or 1000, without commas.',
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
  const request = { ...(await chainRequestFor(options)), to, currency, amountWei: wei, team: options.team }
  const { from, transaction } = await sendFunds(request)
  if (options.json) return printJson({ from, to, currency, amountWei: `${wei}`, transaction })
  createTerminal().line(`  transaction ${transaction}\n`)
}
