// Makes the key of a visitor a member of a private network with an invitation, or a member's device with a link.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { parse } from '../../base/schema.ts'
import type { NetworkOptions } from '../../client/io/find-network.ts'
import type { OpenChain, OpenWallet } from '../../client/wallet/chain-access.ts'
import { openNetworkChain } from '../../client/wallet/network-chain.ts'
import { addDeviceCall } from '../../registry-contract/built-in/add-device.ts'
import { type Invitation, parseInvitation } from '../../registry-contract/built-in/invitation.ts'
import { invitationAddress, Members } from '../../registry-contract/built-in/io/members.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { isOpenLink } from '../../registry-contract/names/device-refusal.ts'
import { newLinkHint } from '../../registry-contract/names/devices.ts'

const guestSchema = v.object({
  invitation: v.optional(v.pipe(v.string(), v.trim()), ''),
  name: v.optional(v.pipe(v.string(), v.trim(), v.maxBytes(64, 'must have at most 64 bytes')), ''),
})
const hint = 'Ask an administrator for an invitation.'

/** Faults: input/invalid, access/denied, chain/*. */
export async function requireInvitation(
  { rpc, reader, addresses }: OpenChain,
  typed: string,
): Promise<Invitation & { readonly isForDevice?: boolean }> {
  // The edges that the invitation names are not asked, because the visitor could have written them.
  const invitation = parseInvitation(typed)
  if (invitation.chainId !== addresses.chainId || invitation.role !== 'publisher') {
    const purpose = invitation.role === 'publisher' ? 'another network' : 'servers'
    throw new Fault('input/invalid', `This invitation is for ${purpose}.`, { hint })
  }
  const wanted = invitationAddress(invitation)
  const roster = (await readTeam(rpc, addresses))?.rosterOf()
  if (roster?.devices.link(wanted) !== undefined) {
    if (isOpenLink(roster, wanted, Date.now())) return { ...invitation, isForDevice: true }
    throw new Fault('access/denied', 'This link was used, has expired, or was replaced by a newer one.', {
      hint: newLinkHint,
    })
  }
  const open = await new Members(reader, addresses).invitations()
  if (open.some(({ key, usesLeft }) => key === wanted && usesLeft > 0)) return invitation
  throw new Fault('access/denied', 'This invitation is used up, revoked or expired.', { hint })
}

/** Returns the address in lower case. A member or a device spends no invitation. Faults as `requireInvitation`. */
export async function joinAsGuest(
  options: NetworkOptions,
  openWallet: OpenWallet,
  fields: unknown,
): Promise<string> {
  const { invitation: typed, name } = parse(guestSchema, fields, 'input/invalid', 'the request')
  await using chain = await openNetworkChain(options)
  const { addresses, rpc, reader } = chain
  const members = new Members(reader, addresses)
  const wallet = await openWallet(rpc, addresses.chainId)
  const address = wallet.address.toLowerCase()
  if ((await members.list()).some(({ account }) => account === address)) return address
  if ((await readTeam(rpc, addresses))?.rosterOf()?.member(address)?.isRemoved === false) return address
  if (typed === '')
    throw new Fault('access/denied', `This key is not a member of ${addresses.suffix}.`, { hint })
  const invitation = await requireInvitation(chain, typed)
  if (name === '')
    throw new Fault('input/invalid', 'Your name is missing.', { hint: 'Enter it, and join again.' })
  if (invitation.isForDevice) await wallet.send(addDeviceCall(invitation, address, name))
  else await members.join(wallet, invitation, 'publisher', name)
  return address
}
