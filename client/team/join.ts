// Makes this machine a member of a private network.

import { hostname } from 'node:os'
import { parseInvitation, type Role } from '../../registry-contract/built-in/invitation.ts'
import { newestBlock } from '../io/follow-network.ts'
import { InvitingNetwork, type Membership } from '../io/join-network.ts'
import { memberKeyFile, requireNetworkName, saveNetwork } from '../io/network-list.ts'
import type { NetworkEdge } from '../network/network-profile.ts'

export interface JoinRequest {
  /** An invitation, or a link of `createDeviceLink`. */
  readonly invitation: string
  /** The name of the new member or device. The default is USER@HOST, with a number if that is taken, or HOST. */
  readonly member?: string | undefined
  /** The name for `openNetwork`. The default is the suffix. */
  readonly name?: string | undefined
}

export interface JoinedNetwork {
  /** The name for `openNetwork`. */
  readonly name: string
  readonly suffix: string
  readonly keyFile: string
  readonly edges: readonly NetworkEdge[]
  readonly membership: Membership
  /** Whoever has an invitation for `edge` can add a server, so it should not be given to people. */
  readonly invitedAs: Role
}

/**
 * Joins a private network, and saves its profile and the member's key in the user's settings folder. Faults:
 * input/invalid, access/denied, chain/unreachable, chain/mismatch.
 */
export async function joinNetwork(request: JoinRequest): Promise<JoinedNetwork> {
  const invitation = parseInvitation(request.invitation)
  await using network = await InvitingNetwork.open(invitation)
  const { addresses, edges } = network
  const { suffix } = addresses
  const name = requireNetworkName(request.name ?? suffix)
  const keyFile = memberKeyFile(addresses)
  const usual = `${process.env['USER'] ?? process.env['USERNAME'] ?? 'user'}@${hostname()}`.slice(0, 40)
  const membership = await network.joinAsPerson(
    keyFile,
    { chosen: request.member, usual },
    hostname().slice(0, 40),
  )
  const block = await newestBlock(network.urls)
  await saveNetwork(name, { rpc: network.urls, addresses, edges, walletFile: '', block })
  return { name, suffix, keyFile, edges, membership, invitedAs: invitation.role }
}
