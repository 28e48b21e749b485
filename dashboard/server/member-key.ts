// Signs a member of a private network in with the key that its browser keeps. An invitation makes a new key a member.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { parse } from '../../base/schema.ts'
import type { OpenWallet } from '../../client/wallet/chain-access.ts'
import { parseInvitation } from '../../registry-contract/built-in/invitation.ts'
import { Members } from '../../registry-contract/built-in/io/members.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
import { type NetworkOptions, openChainFor } from '../../cli/open-chain.ts'
import type { UnlockedWallet } from './local-wallet.ts'

const requestSchema = v.object({
  privateKey: v.pipe(v.string(), v.regex(/^0x(?!0{64}|f{31})[0-9a-f]{64}$/, 'must be the key of a member')),
  invitation: v.optional(v.pipe(v.string(), v.trim()), ''),
  name: v.optional(v.pipe(v.string(), v.trim(), v.maxBytes(64, 'must have at most 64 bytes')), ''),
})

/** Faults: input/invalid, access/denied, chain/*. */
export async function openMemberKey(options: NetworkOptions, fields: unknown): Promise<UnlockedWallet> {
  const { privateKey, invitation: typed, name } = parse(requestSchema, fields, 'input/invalid', 'the request')
  await using chain = await openChainFor(options)
  const { addresses, rpc, reader } = chain
  const members = new Members(reader, addresses)
  const openWallet: OpenWallet = (endpoint, chainId) =>
    createWallet({ rpc: endpoint, chainId, key: { privateKey } })
  const wallet = await openWallet(rpc, addresses.chainId)
  const address = wallet.address.toLowerCase()
  if ((await members.list()).some(({ account }) => account === address)) return { address, openWallet }
  const hint = 'Ask an administrator for an invitation.'
  if (typed === '')
    throw new Fault('access/denied', `This key is no member of ${addresses.suffix}.`, { hint })
  // The edges that the invitation names are not asked, because the visitor could have written them.
  const invitation = parseInvitation(typed)
  if (invitation.chainId !== addresses.chainId || invitation.role !== 'publisher') {
    const purpose = invitation.role === 'publisher' ? 'another network' : 'servers'
    throw new Fault('input/invalid', `This invitation is for ${purpose}.`, { hint })
  }
  if (name === '')
    throw new Fault('input/invalid', 'Your name is missing.', { hint: 'Enter it, and join again.' })
  await members.join(wallet, invitation, 'publisher', name)
  return { address, openWallet }
}
