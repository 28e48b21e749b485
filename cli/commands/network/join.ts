// `inxt network join`: makes this machine a member of a private network, and chooses that network for all commands.

import { typedLine } from '../../../base/io/shell.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { Membership } from '../../../client/io/join-network.ts'
import { useNetwork } from '../../../client/io/network-list.ts'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import { useOwnEdgeFile } from '../../../client/server/own-edge-file.ts'
import { joinNetwork } from '../../../client/team/join.ts'
import type { Role } from '../../../registry-contract/built-in/invitation.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { invitationText } from './read-invitation.ts'
import { roleText } from './role-text.ts'

interface JoinOptions {
  name?: string
  as?: string
  json: boolean
}

export async function networkJoin(typed: string, options: JoinOptions): Promise<void> {
  await useOwnEdgeFile()
  const request = { invitation: await invitationText(typed), name: options.name, member: options.as }
  const { name, suffix, keyFile, edges, membership, invitedAs } = await joinNetwork(request)
  const { account, isNew, rights, device } = membership
  await useNetwork(name)
  for (const warning of joinWarnings(membership, invitedAs, options.as)) printWarning(warning)
  if (options.json)
    return printJson({
      name,
      suffix,
      account,
      keyFile,
      isNew,
      role: rights?.role,
      sites: rights?.sites,
      domains: rights?.domains,
      device,
    })
  const { line, paint } = createTerminal()
  const member = printableText(membership.name)
  if (device === undefined)
    line(`\n  You ${isNew ? 'have joined' : 'are already a member of'} ${suffix} as ${member}.`)
  else line(`\n  This machine is signed in to ${suffix} as ${member}, and listed as the device ${device}.`)
  if (rights === undefined) line(`  Your key is in ${keyFile}. It owns your names, so keep a copy of it.`)
  else line(`  You are ${roleText(rights)}. Your key is in ${keyFile}.`)
  if (rights?.sites.length === 0 && rights.domains.length > 0)
    return line(`\n  ${paint('cyan', 'inxt domain dns list')} shows the records of your domains.\n`)
  if (rights?.role === 'viewer') return line()
  line(`\n  ${paint('cyan', 'inxt publish ./site mysite')} puts a folder at ${exampleUrl(suffix, edges)}\n`)
}

export function joinWarnings(membership: Membership, invitedAs: Role, wanted?: string): string[] {
  const { name, isNew, unusedRole } = membership
  if (isNew && invitedAs === 'edge') {
    return [
      'this invitation is for servers, and you have joined as a publisher. Whoever has it can add a server, ' +
        'which gets the secrets of all sites. On a server, use `inxt edge join`',
    ]
  }
  const warnings = unusedRole === undefined ? [] : [unusedInvitationText(membership)]
  if (wanted !== undefined && wanted !== name && !isNew)
    warnings.push('--as has no effect: a member keeps its name')
  return warnings
}

function unusedInvitationText({ name, rights, unusedRole }: Membership): string {
  const text = 'the invitation was not used, because you are a member already'
  if (rights?.role === 'administrator') return text
  if (unusedRole !== 'administrator')
    return `${text}. An administrator can change your role and sites with \`inxt network role\``
  const command = `sudo inxt network role ${typedLine([name])} administrator`
  return `${text}. To become an administrator, run \`${command}\` on a server of the network`
}

export function exampleUrl(suffix: string, edges: readonly Pick<NetworkEdge, 'httpsPort'>[]): string {
  return `${edges.some(({ httpsPort }) => httpsPort !== 0) ? 'https' : 'http'}://mysite.${suffix}/`
}
