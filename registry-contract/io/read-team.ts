// Reads the events of a team (names/team.ts) from the built-in chain, or the teams of an open network.

import { Fault } from '../../base/fault.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { Team, type TeamEvent } from '../names/team.ts'
import { readOpenTeams } from './read-open-teams.ts'
import type { Rpc, RpcAnswer } from './rpc-endpoint.ts'

/**
 * Parameters: a tag for the last block to read, the `hash` of an earlier answer, and a domain. The edge refuses if it
 * would leave out the claims to that domain.
 */
export const teamMethod = 'inxt_teamEvents'

export interface TeamEvents {
  /** First block that the events cover; 0 if the blocks of the earlier answer were replaced. */
  readonly from: number
  readonly hash: string | undefined
  readonly events: readonly TeamEvent[]
  /** Set if the caller gets only the events of its own sites and domains. */
  readonly ownDomains?: readonly string[]
}

/** Fault chain/unreachable. */
export function teamEventsIn(answer: RpcAnswer): TeamEvents {
  if ('result' in answer) return answer.result as TeamEvents
  throw new Fault('chain/unreachable', `The built-in chain refused ${teamMethod}.`)
}

/** On an open network, reads the teams among `owners`, and returns undefined if none is named. Faults of the chain. */
export async function readTeam(
  rpc: Pick<Rpc, 'request' | 'call'>,
  { builtIn, contracts }: Addresses,
  owners: readonly string[] = [],
  domain?: string,
): Promise<Team | undefined> {
  const contract = contracts.TeamRegistry?.address
  if (contract !== undefined && owners.length > 0) return readOpenTeams({ rpc, contract }, owners)
  const found = builtIn && teamEventsIn(await rpc.request(teamMethod, ['latest', null, domain ?? null]))
  return found && new Team(found.events, found.ownDomains)
}
