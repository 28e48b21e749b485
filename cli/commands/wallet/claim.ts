// `inxt wallet claim`: takes out of the sale of INXT what the wallet bought, or its ETH if the sale failed.

import { claimPurchase } from '../../../client/wallet/claim-purchase.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { chainRequestFor } from '../../request-for.ts'
import { createTerminal, printJson } from '../../terminal.ts'

export async function walletClaim(options: AccountOptions & { yes: boolean; json: boolean }): Promise<void> {
  const { address, inxtWei, ethWei, transaction } = await claimPurchase(await chainRequestFor(options))
  if (options.json) printJson({ address, inxtWei: `${inxtWei}`, ethWei: `${ethWei}`, transaction })
  else createTerminal().line(`  transaction ${transaction}\n`)
}
