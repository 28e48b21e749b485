// Refuses a member or key without the right before a command builds images or looks for machines.

import { deniedByTeam, publishingRefusal, readRights, requireRight } from '../../client/rights.ts'
import type { Action } from '../../registry-contract/names/rights.ts'
import { type AccountOptions, findNetwork, openChainFor } from '../open-chain.ts'

/** It does nothing on an open network, where opening the wallet may ask for a passphrase. Faults of `requireRight`. */
export async function refuseEarly(options: AccountOptions, action: Action, label: string): Promise<void> {
  if ((await findNetwork(options)).addresses?.builtIn === undefined) return
  await using chain = await openChainFor(options)
  const { address } = await chain.openWallet()
  const rights = await readRights(chain, label)
  if (!rights.isFree) return await requireRight(chain, address, action, label)
  const refusal = publishingRefusal(rights, address)
  if (refusal !== undefined) throw deniedByTeam(refusal)
}
