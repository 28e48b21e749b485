// Refuses a list of trusted edges that would leave a signed domain of the site without an edge that may answer for it.

import { isListed } from '../../base/edge-list.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { admittedList } from '../../resolver/changes/change.ts'
import { readRights } from '../access/rights.ts'
import { openZone } from '../domains/open-zone.ts'
import { claimsBy, labelOf } from '../edges/account-lists.ts'
import { listEdges } from '../edges/registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** An unreadable zone stops nothing, because an owner must be able to remove an edge. Faults: dns/bogus, chain/*. */
export async function requireSignersKept(
  chain: OpenChain,
  name: string,
  keys: readonly string[],
): Promise<void> {
  const [{ record }, registered] = await Promise.all([readRights(chain, name), listEdges(chain)])
  const edges = registered.map(({ addresses: [address = ''], peerKey }) => ({ address, peerKey }))
  for (const claim of await claimsBy(chain, record.owner)) {
    if ((await labelOf(chain, claim.site)) !== name) continue
    const settings = (await openZone(chain, claim, chain.edges).catch(withoutFault))?.log.settings
    const items = settings?.signing ? admittedList(settings) : undefined
    const signers = edges.filter(edge => items !== undefined && isListed(items, edge))
    if (signers.length === 0 || signers.some(({ peerKey }) => keys.includes(peerKey))) continue
    throw new Fault('dns/bogus', `${claim.name} admits none of these edges, so no edge could answer for it`, {
      meaning: `It admits ${signers.map(({ address }) => address).join(', ')}. Nothing was changed.`,
      hint: `Let it follow the list of ${name} first: inxt domain dns sign ${claim.name} --edges all`,
    })
  }
}
