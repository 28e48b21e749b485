// `inxt wallet fund`: asks the faucet of a test network for INXT and ETH.

import { fundWallet } from '../../../client/wallet/ask-faucet.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { chainRequestFor } from '../../request-for.ts'
import { printJson } from '../../terminal.ts'

export async function walletFund(
  account: string | undefined,
  options: AccountOptions & { json: boolean },
): Promise<void> {
  const funded = await fundWallet({ ...(await chainRequestFor(options)), address: account || undefined })
  if (options.json) printJson(funded)
}
