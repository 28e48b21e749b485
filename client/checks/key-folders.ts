// Lists the domains of a team whose key-signing key is only on somebody's machine.

import { withoutFault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { readDomainStates } from '../domains/domain-states.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type CheckResult, warning } from './check-result.ts'

/** Returns nothing for an open network. Other checks report a chain or edges that do not answer. */
export async function checkKeyFolders(
  { rpc, addresses }: OpenChain,
  edge: EdgeEndpoint,
): Promise<CheckResult[]> {
  const team = addresses.builtIn && (await readTeam(rpc, addresses).catch(withoutFault))
  if (team?.rosterOf() === undefined) return []
  const states = await readDomainStates([edge], team.claims()).catch(withoutFault)
  const domains = [...(states?.values() ?? [])].flatMap(one => (one.needsKeyFolder ? one.domain : []))
  if (domains.length === 0) return []
  const hint =
    'Run `inxt domain dns sign --all --to-team` on each such machine. `inxt domain show DOMAIN` names it.'
  return [
    warning('DNSSEC keys', `only a member's machine has the keys of ${domains.sort().join(', ')}`, hint),
  ]
}
