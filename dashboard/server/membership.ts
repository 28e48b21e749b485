// The members of a private network, as the dashboard needs them for each request.

import { findNetwork, type NetworkOptions } from '../../client/io/find-network.ts'
import { addressesOf } from '../../client/network/network-profile.ts'
import { openNetworkChain } from '../../client/wallet/network-chain.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { isRevokedDevice } from '../../registry-contract/names/rights.ts'
import type { TeamRights } from '../overviews/network-overview.ts'

/** Accounts are in lower case, and include those of devices. */
export interface Membership {
  readonly members: readonly string[]
  readonly removed?: readonly string[]
  /** The devices among `removed` whose member stays. */
  readonly revokedDevices?: readonly string[]
  readonly rights?: ReadonlyMap<string, TeamRights>
}

/** Returns undefined for an open network. Faults as `openNetworkChain`. */
export async function readMembership(options: NetworkOptions): Promise<Membership | undefined> {
  if ((await addressesOf(await findNetwork(options))).builtIn === undefined) return undefined
  await using chain = await openNetworkChain(options)
  const roster = (await readTeam(chain.rpc, chain.addresses))!.people
  const removed = roster.members().flatMap(({ account, isRemoved }) => (isRemoved ? account : []))
  const keysOf = Map.groupBy([...roster.keys(), ...roster.deployKeys()], ({ sponsor }) =>
    roster.memberOf(sponsor),
  )
  const rights = new Map<string, TeamRights>()
  for (const { account, role, sites, domains, isRemoved } of roster.members())
    if (!isRemoved)
      rights.set(account, { role, sites, domains, keys: keysOf.get(account)?.map(key => key.account) ?? [] })
  for (const { account, member, isRevoked } of roster.devices.all())
    if (isRevoked) removed.push(account)
    else rights.set(account, rights.get(member)!)
  const revokedDevices = removed.filter(account => isRevokedDevice(roster, account))
  return { members: [...rights.keys()], removed, revokedDevices, rights }
}
