// `inxt edge join`: makes this machine an edge of a private network, with an invitation, or of an open one, with its
// profile. Without either, it brings a server that has joined up to date.

import { statSync } from 'node:fs'
import { hostname } from 'node:os'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { readTextFile } from '../../../base/io/file.ts'
import { refuseTooOld } from '../../../client/edges/status.ts'
import { InvitingNetwork } from '../../../client/io/join-network.ts'
import { parseEdgeUrls } from '../../../registry-contract/built-in/edge-urls.ts'
import { printWarning } from '../../terminal.ts'
import { readInvitation } from '../network/read-invitation.ts'
import type { FundsOptions } from './await-funds.ts'
import { withoutRemovedEdges } from './derive-settings.ts'
import { joinOpenNetwork } from './join-open.ts'
import { ServerSetup, type SetupOptions } from './server-setup.ts'
import { confirmReplacing, staleRegistrationText, takenAddress } from './stale-registration.ts'

const secondServerNote = `
  This is the second server. Sites and DNS will work while one of the two is down.
  Changes and key-value stores will need both. With a third server, any one may be down.
`

type JoinOptions = SetupOptions & FundsOptions & { as?: string }

export async function edgeJoin(typed: string | undefined, options: JoinOptions): Promise<void> {
  if (typed === undefined) return setUpAgain(options)
  if (await namesProfile(typed)) return joinOpenNetwork(await ServerSetup.open(options), typed, options)
  refuseEndpoint(options)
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
  // A container runs this command at every start, even while all other edges are down.
  await using network = await InvitingNetwork.open(invitation, server.knownEdges).catch(error => {
    if (joined === undefined || !isFault(error, 'chain/unreachable')) throw error
    return undefined
  })
  if (joined === undefined) await refuseTooOld(network!.edges)
  const addresses = joined ?? network!.addresses
  const { authority, contact } = invitation
  const edges = network === undefined ? [] : parseEdgeUrls(network.urls)
  // The operator of a member may have removed the setting on purpose.
  const privateNetworks = joined === undefined ? invitation.privateNetworks : undefined
  const derived = await server.derive({
    suffix: addresses.suffix,
    edges,
    authority,
    contact,
    privateNetworks,
  })
  if (privateNetworks !== undefined && derived.settings['origin.privateNetworks'] === privateNetworks)
    server.terminal.line(`\n  As on the inviting server, origin.privateNetworks is ${privateNetworks}.`)
  const prepared = await server.prepare(derived, edges)
  const taken = joined === undefined ? await takenAddress(prepared.settings, edges) : undefined
  if (taken !== undefined) await confirmReplacing(taken, options.yes === true)
  const member =
    network &&
    (await server.terminal.step(`this server is a member of ${addresses.suffix}`, () =>
      network.join(server.keyFile, 'edge', { usual: options.as ?? hostname().slice(0, 60) }, taken),
    ))
  // Another server may join at the same time, so the count is taken afterwards.
  if (
    member?.isNew &&
    member.ghost === undefined &&
    (await network!.countServers().catch(withoutFault)) === 2
  )
    server.terminal.line(secondServerNote)
  if (member?.ghost !== undefined) printWarning(staleRegistrationText(member.ghost))
  await server.finish(addresses, prepared, member?.isNew ?? false, { fields: { ghost: member?.ghost } })
}

/** A damaged invitation must not pass for a domain, because errors quote those. */
async function namesProfile(typed: string): Promise<boolean> {
  if (typed.includes('#') || /^\s*inxt\w*1_/.test(typed)) return false
  const found = typed.length < 256 ? statSync(typed, { throwIfNoEntry: false }) : undefined
  if (found === undefined) return typed.includes('.')
  // A pipe can be read only once.
  return found.isDirectory() || (found.isFile() && (await readTextFile(typed)).trimStart().startsWith('{'))
}

function refuseEndpoint({ rpc }: JoinOptions): void {
  if (rpc !== undefined) throw new Fault('input/invalid', 'a private network has no use for --rpc')
}

async function setUpAgain(options: JoinOptions): Promise<void> {
  const server = await ServerSetup.open(options)
  const { joined } = server
  if (joined === undefined) {
    throw new Fault('input/invalid', `${server.data} has no edge, so an invitation or a domain is needed`, {
      hint:
        'Run `sudo inxt network invite edge` on another server, and `sudo inxt edge join INVITATION` here. ' +
        'For an open network, run `sudo inxt edge join DOMAIN`.',
    })
  }
  server.requireSettingsFile()
  if (joined.builtIn === undefined) return joinOpenNetwork(server, undefined, options)
  refuseEndpoint(options)
  const derived = await withoutRemovedEdges(await server.derive({ suffix: joined.suffix, edges: [] }))
  await server.finish(joined, await server.prepare(derived, []), false)
}
