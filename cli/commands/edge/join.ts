// `inxt edge join`: makes this machine an edge of a private network, with an invitation.

import { hostname } from 'node:os'
import { Fault, isFault } from '../../../base/fault.ts'
import { InvitingNetwork } from '../../../client/io/join-network.ts'
import { parseEdgeUrls } from '../../../registry-contract/built-in/edge-urls.ts'
import { readInvitation } from '../network/read-invitation.ts'
import { ServerSetup, type SetupOptions } from './server-setup.ts'

export async function edgeJoin(typed: string, options: SetupOptions & { as?: string }): Promise<void> {
  const invitation = await readInvitation(typed)
  if (invitation.role !== 'edge') {
    throw new Fault('access/denied', 'the invitation is for a publisher, not for an edge', {
      meaning: 'A publisher uses it with `inxt network join`.',
      hint: 'An administrator invites a server with `inxt network invite edge`.',
    })
  }
  const server = await ServerSetup.open(options)
  const { joined } = server
  if (joined !== undefined && joined.chainId !== invitation.chainId) throw server.foreignFolder()
  // A container runs this command at every start, also while all other edges are away.
  await using network = await InvitingNetwork.open(invitation, server.knownEdges).catch(error => {
    if (joined === undefined || !isFault(error, 'chain/unreachable')) throw error
    return undefined
  })
  const addresses = joined ?? network!.addresses
  const { authority, contact } = invitation
  const edges = network === undefined ? [] : parseEdgeUrls(network.urls)
  const { settings } = await server.prepare({ suffix: addresses.suffix, edges, authority, contact })
  const member =
    network &&
    (await server.terminal.step(`this server is a member of ${addresses.suffix}`, () =>
      network.join(server.keyFile, 'edge', options.as ?? hostname().slice(0, 64)),
    ))
  await server.finish(addresses, settings, member?.isNew ?? false)
}
