// `inxt network members`, `role` and `assign`: who takes part in a private network, and what each one may do.

import type { NetworkOptions } from '../../../client/io/find-network.ts'
import { omitEmpty } from '../../../client/operations/optional-lists.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import { assignSite } from '../../../client/team/assign-site.ts'
import { listMembers, setRole } from '../../../client/team/team-requests.ts'
import type { TeamRole } from '../../../registry-contract/names/team-change.ts'
import { askerAtTerminal } from '../../cost-confirmation.ts'
import { chainRequestFor } from '../../request-for.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { warnOfLateEdges } from '../confirm-access-change.ts'
import { timeText } from '../publish/publication-options.ts'
import { type AdministrationOptions, administrator } from './administration.ts'
import { roleText, sitesText } from './role-text.ts'

export async function networkMembers(options: NetworkOptions & { json: boolean }): Promise<void> {
  const list = await listMembers(await chainRequestFor(options))
  if (options.json) return printJson(list)
  const { sequencer, members, invitations } = list
  const terminal = createTerminal()
  terminal.line()
  terminal.table(
    ['member', 'role', 'address', 'key', 'joined', 'sites'],
    members.map(member => [
      member.name,
      member.account === sequencer ? 'edge, sequencer' : member.role,
      (member.address ?? (member.role === 'edge' ? 'not started' : '')) +
        (member.isAnswering === false ? ' (no answer)' : ''),
      member.account,
      member.joinedAt === undefined ? '' : timeText(member.joinedAt),
      sitesText(member),
    ]),
  )
  terminal.line()
  if (list.isPartial) terminal.line('  Sites that you have no right to are not shown.\n')
  if (invitations.length === 0) return
  terminal.table(
    ['invitation', 'role', 'valid until', 'uses left', 'made by', 'sites'],
    invitations.map(({ id, role, expiresAt, usesLeft, by = '', sites, domains }) => [
      id,
      role,
      timeText(expiresAt),
      `${usesLeft}`,
      by,
      sitesText({ sites, domains }),
    ]),
  )
  terminal.line()
}

export async function networkRole(
  member: string,
  role: TeamRole,
  options: AdministrationOptions & { site: string[]; domain: string[]; allSites?: boolean },
): Promise<void> {
  const sites = await Promise.all(options.site.map(siteLabel))
  const isNamed = sites.length + options.domain.length > 0
  const unnamed = options.allSites ? 'all' : 'keep'
  const change = await setRole({
    ...(await administrator(options)).request,
    member,
    role,
    sites: isNamed ? omitEmpty(sites) : unnamed,
    domains: omitEmpty(options.domain),
    askFirst: askerAtTerminal(options),
  })
  warnOfLateEdges(change)
  const { before, after, isChanged, endedInvitations, endedDevices, unconfirmedEdges = [] } = change
  if (options.json)
    return printJson({ ...after, isChanged, endedInvitations, endedDevices, unconfirmedEdges })
  const { line } = createTerminal()
  if (!isChanged) return line(`\n  ${after.name} is ${roleText(after)} already. Nothing was changed.\n`)
  line(`\n  ${after.name} is ${roleText(after)} now, and was ${roleText(before)}.`)
  line(`  The keys that ${after.name} made have at most these rights. \`inxt key list\` shows them.`)
  line('  The same holds for passwords, service registrations, and the keys of domains and zone transfers.')
  if (endedInvitations.length > 0) line(`  These invitations were revoked: ${endedInvitations.join(', ')}.`)
  if (endedDevices.length > 0) line(`  These devices were revoked: ${endedDevices.join(', ')}.`)
  line()
}

export async function networkAssign(
  typedName: string,
  typed: string,
  options: AdministrationOptions,
): Promise<void> {
  const name = await siteLabel(typedName)
  const { heir, applied } = await assignSite({
    ...(await administrator(options)).request,
    site: name,
    member: typed,
  })
  if (applied !== undefined) warnOfLateEdges(applied)
  if (options.json) return printJson({ name, owner: heir.account })
  createTerminal().line(`\n  ${heir.name} can change ${name}. Nobody has lost a right.\n`)
}
