// Reads the events of a team (names/team.ts) from the built-in chain, or the teams of an open network.

import { Fault } from '../../base/fault.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { Team, type TeamEvent } from '../names/team.ts'
import { readOpenTeams } from './read-open-teams.ts'
import type { Rpc, RpcAnswer } from './rpc-endpoint.ts'

/**
 * Parameters: a tag for the last block to read, the `hash` of an earlier answer, and a domain. The edge may then leave
 * out unrelated sites and domains, and refuses if it would leave out the claims to that one.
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

/** The whole team as each endpoint sent it last, so that further reads get only what is new. */
const lastReads = new WeakMap<object, Pick<TeamEvents, 'hash' | 'events'> & { readonly team: Team }>()

/**
 * With `domain`, the result may lack what is unrelated to it. On an open network, reads the teams among `owners`, and
 * returns undefined if none is named. Faults of the chain.
 */
export async function readTeam(
  rpc: Pick<Rpc, 'request' | 'call'>,
  { builtIn, contracts }: Addresses,
  owners: readonly string[] = [],
  domain?: string,
): Promise<Team | undefined> {
  const contract = contracts.TeamRegistry?.address
  if (contract !== undefined && owners.length > 0) return readOpenTeams({ rpc, contract }, owners)
  if (builtIn === undefined) return undefined
  const last = lastReads.get(rpc)
  const found = teamEventsIn(await rpc.request(teamMethod, ['latest', last?.hash ?? null, domain ?? null]))
  const earlier = found.from > 0 ? last : undefined
  if (earlier !== undefined && found.events.length === 0) return earlier.team
  const events = [...(earlier?.events ?? []), ...found.events]
  const team = new Team(events, found.ownDomains)
  const isWhole = earlier !== undefined || (domain === undefined && !team.isPartial)
  if (isWhole) lastReads.set(rpc, { hash: found.hash, events, team })
  return team
}
