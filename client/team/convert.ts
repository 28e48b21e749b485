// Makes a team of a private network that release 0.3.0 has created. It takes one transaction, and nothing moves.

import { Fault } from '../../base/fault.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { createSteps } from '../operations/progress.ts'
import { type SignedRequest, withWallet } from '../operations/signed-request.ts'
import {
  findMember,
  type ListedMember,
  listMembers,
  requireAdministrator,
  type TeamChain,
} from './members.ts'

export interface Conversion {
  /** Undefined if the network is already a team. */
  readonly change: TeamChange | undefined
  /** Members with their roles and sites after the conversion. */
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
  const team = (await readTeam(chain.rpc, chain.addresses))!
  team.apply({ block: 0, kind: 'changed', change, by: account })
  const converted = members.map(member => {
    const { role, sites, domains } = team.people.member(member.account)!
    return { ...member, role: member.role === 'edge' ? member.role : role, sites, domains }
  })
  return { change, members: converted }
}

export interface ConvertRequest extends SignedRequest {
  /** The names or accounts of the members who become administrators. */
  readonly administrators: readonly string[]
  /** Receives the members with their future rights. The conversion cannot be undone. */
  readonly approve: (members: readonly ListedMember[]) => Promise<boolean>
}

export interface ConvertedNetwork extends Pick<Conversion, 'members'> {
  /** Undefined if the network was already a team. */
  readonly applied: AppliedChange | undefined
}

/** Makes a team of a network of release 0.3.0. The sequencer signs. Faults: access/denied, edge/failed, input/*. */
export function convertNetwork(request: ConvertRequest): Promise<ConvertedNetwork> {
  return withWallet(request, async (chain, wallet) => {
    const { change, members } = await planConversion(chain, wallet.address, request.administrators)
    if (change === undefined) return { members, applied: undefined }
    if (!(await request.approve(members))) throw new Fault('input/declined', 'Nothing was changed.')
    const { blockNumber } = await wallet.send(teamCall(change))
    return { members, applied: await confirmAtEdges(chain, blockNumber, createSteps(request.onProgress)) }
  })
}
