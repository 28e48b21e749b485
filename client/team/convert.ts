// Makes a team of a private network that release 0.3.0 has founded. It takes one transaction, and nothing moves.

import { Fault } from '../../base/fault.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import {
  findMember,
  type ListedMember,
  listMembers,
  requireAdministrator,
  type TeamChain,
} from './members.ts'
import { surveyEdges } from './survey-edges.ts'

export interface Conversion {
  /** It is undefined if the network is a team already. */
  readonly change: TeamChange | undefined
  /** The members have these roles and sites afterwards. */
  readonly members: readonly ListedMember[]
}

/** Changes nothing. Faults: access/denied except for the sequencer, edge/failed, input/invalid, chain/*. */
export async function planConversion(
  chain: TeamChain,
  account: string,
  administrators: readonly string[],
): Promise<Conversion> {
  const { isTeam, members } = await listMembers(chain)
  if (isTeam) return { change: undefined, members }
  await requireAdministrator(chain, account)
  const chosen = new Set(administrators.map(typed => findMember(members, typed).account))
  const change: TeamChange = { kind: 'founded', administrators: [...chosen] }
  await requireNewEdges(chain)
  const team = (await readTeam(chain.rpc, chain.addresses))!
  team.apply({ block: 0, kind: 'changed', change, by: account })
  const converted = members.map(member => {
    const { role, sites, domains } = team.people.member(member.account)!
    return { ...member, role: member.role === 'edge' ? member.role : role, sites, domains }
  })
  return { change, members: converted }
}

/** Returns the block, or undefined if nothing had to be changed. Faults as above. */
export async function convertNetwork(
  chain: TeamChain,
  wallet: Wallet,
  { change }: Conversion,
): Promise<number | undefined> {
  if (change === undefined) return undefined
  // An edge may have joined while the operator read the plan.
  await requireNewEdges(chain)
  return (await wallet.send(teamCall(change))).blockNumber
}

async function requireNewEdges(chain: TeamChain): Promise<void> {
  const { earlierEdges, silentEdges } = await surveyEdges(chain)
  const obstacles = [
    ...earlierEdges.map(address => `${address} runs release 0.3.0`),
    ...silentEdges.map(address => `${address} does not answer`),
  ]
  if (obstacles.length === 0) return
  throw new Fault('edge/failed', obstacles.join(', '), {
    meaning: 'An edge of release 0.3.0 cannot verify the changes of a team. Nothing was changed.',
    hint: 'Upgrade and start every edge. Remove one that is gone with `inxt network remove ADDRESS`.',
  })
}
