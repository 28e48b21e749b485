// Lists the domains of a team whose key-signing key is only on somebody's machine.

import { withoutFault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { readDomainStates } from '../domains/domain-states.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type Checks, notApplicable, notChecked, nothingFound, warning } from './check-result.ts'

const name = 'DNSSEC keys'

export async function checkKeyFolders(
  { rpc, addresses }: OpenChain,
  edge: EdgeEndpoint | undefined,
): Promise<Checks> {
  if (addresses.builtIn === undefined) return notApplicable
  const team = await readTeam(rpc, addresses).catch(withoutFault)
  if (team === undefined) return [notChecked(name, 'the domains could not be listed')]
  if (team.rosterOf() === undefined) return notApplicable
  const states = await readDomainStates(edge ? [edge] : [], team.claims()).catch(withoutFault)
  if (states === undefined) return [notChecked(name, 'no edge reports the state of the domains')]
  const domains = [...states.values()].flatMap(one => (one.needsKeyFolder ? one.domain : []))
  if (domains.length === 0) return nothingFound
  const hint =
    'Run `inxt domain dns sign --all --to-team` on each such machine. `inxt domain show DOMAIN` names it.'
  return [warning(name, `only a member's machine has the keys of ${domains.sort().join(', ')}`, hint)]
}
