// Refuses a member or key without the right before an operation builds images or looks for machines.

import type { Action } from '../../registry-contract/names/rights.ts'
import { type SignedRequest, withWallet } from '../operations/signed-request.ts'
import { deniedByTeam, publishingRefusal, readRights, requireRight } from './rights.ts'

/** Does nothing on an open network, where opening the wallet may ask for a passphrase. Faults of `requireRight`. */
export async function refuseEarly(request: SignedRequest, action: Action, label: string): Promise<void> {
  if (request.network.addresses?.builtIn === undefined) return
  await withWallet(request, async (chain, { address }) => {
    const rights = await readRights(chain, label)
    if (!rights.isFree) return await requireRight(chain, address, action, label)
    const refusal = publishingRefusal(rights, address)
    if (refusal !== undefined) throw deniedByTeam(refusal, rights.roster, address)
  })
}
