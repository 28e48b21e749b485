// Finds rules that protect some hosts of a site, and leave the same pages open at others without their owner's word.

import { isFault } from '../../base/fault.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { findOpenHosts } from '../rules/open-hosts.ts'
import { RuleEdges } from '../rules/rule-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { signsSilently } from '../wallet/signs-silently.ts'
import { type Checks, notApplicable, notChecked, nothingFound, orElse, warning } from './check-result.ts'

/** Never asks for a passphrase, and says nothing to a caller who may not read the rules. */
export async function checkHostRules(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  name: string,
): Promise<Checks> {
  if (edges.length === 0 || !(await signsSilently(chain))) return notApplicable
  try {
    const site = await RuleEdges.open({ chain, wallet: await chain.usedWallet(), edges, name })
    const found = await findOpenHosts({ ...chain, edges }, name, (await site.read()).changes)
    return orElse(
      found.map(({ what, hint }) => warning('rules', what, hint)),
      nothingFound,
    )
  } catch (error) {
    if (!isFault(error)) throw error
    return error.code === 'access/denied' ? notApplicable : [notChecked('rules', error.message, error.hint)]
  }
}
