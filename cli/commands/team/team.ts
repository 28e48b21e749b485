// `inxt team create|join|add|role|remove|members`: the people of a team on an open network.

import { Fault, withoutFault } from '../../../base/fault.ts'
import { listed } from '../../../base/text/counted.ts'
import {
  findMember,
  foundedTeam,
  foundingCall,
  type Grant,
  joinCode,
  leftByMember,
  planAddition,
  planRemoval,
  presentMembers,
  roleCall,
  type TeamAccess,
} from '../../../client/team/change-open-team.ts'
import { findTeam, teamsOf } from '../../../client/team/open-teams.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { Call } from '../../../registry-contract/io/wallet/contract-reader.ts'
import { teamRegistryOf } from '../../../registry-contract/io/wallet/team-transactions.ts'
import { readWalletAddress } from '../../../registry-contract/io/wallet/wallet-file.ts'
import { normalizeLabel } from '../../../registry-contract/names/normalize-label.ts'
import type { TeamRole } from '../../../registry-contract/names/team-change.ts'
import { sendConfirmed } from '../../cost-confirmation.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { confirmAccessChange } from '../confirm-access-change.ts'
import type { SendingOptions } from '../wallet/send-steps.ts'

export async function teamCreate(name: string, options: SendingOptions): Promise<void> {
  await using chain = await openChainFor(options)
  const call = foundingCall(chain.addresses, name)
  const { transaction } = await sendConfirmed(await chain.openWallet(), 'create a team', call, options)
  const team = await foundedTeam(chain, transaction)
  if (options.json) return printJson({ team, transaction })
  const { line } = createTerminal()
  line(`\n  The team is ${team}, and ${name} is its administrator.\n`)
  line(`    Give it a site:     inxt team move ${team} SITE`)
  line(`    A colleague runs:   inxt team join ${team}`)
  line('\n  Add a second administrator. Nobody can replace the only one if its wallet is lost.\n')
}

export async function teamJoin(
  typed: string,
  options: AccountOptions & { readonly json: boolean },
): Promise<void> {
  await using chain = await openChainFor(options)
  const team = await findTeam(chain, typed)
  const code = await joinCode(await chain.openWallet(), team)
  if (options.json) return printJson({ team: team.address, code })
  const { line } = createTerminal()
  line('\n  Send this to an administrator of the team. It is no secret.\n')
  line(`    inxt team add ${team.address} ${code} YOUR_NAME\n`)
}

interface Change {
  readonly what: string
  readonly account: string
  readonly call: Call
}

/** Sends one change, and waits until the edges apply it. */
async function change(
  typed: string,
  options: SendingOptions,
  plan: (access: TeamAccess, chain: OpenChain) => Change | Promise<Change>,
): Promise<void> {
  await using chain = await openChainFor(options)
  const team = await findTeam(chain, typed)
  const wallet = await chain.openWallet()
  const { what, account, call } = await plan({ addresses: chain.addresses, team, by: wallet.address }, chain)
  const { transaction, blockNumber } = await sendConfirmed(wallet, what, call, options)
  const unconfirmedEdges = await confirmAccessChange(chain, blockNumber, options)
  if (options.json) return printJson({ team: team.address, account, transaction, unconfirmedEdges })
  createTerminal().line(`\n  transaction ${transaction}\n`)
}

async function grantOf(role: TeamRole, typed: readonly string[]): Promise<Grant> {
  if (typed.length === 0) return { role, sites: 'all' }
  if (role === 'administrator')
    throw new Fault('input/invalid', 'An administrator has all sites.', { hint: 'Leave --site out.' })
  const names = await Promise.all(typed.flatMap(one => one.split(',')).map(one => normalizeLabel(one)))
  return { role, sites: [...new Set(names.map(({ label }) => label))] }
}

const sitesText = ({ sites }: Grant): string => (sites === 'all' ? 'all sites' : sites.join(', '))

type GrantOptions = SendingOptions & { readonly site: readonly string[] }

export async function teamAdd(
  team: string,
  code: string,
  name: string,
  options: GrantOptions & { readonly role: TeamRole },
): Promise<void> {
  const grant = await grantOf(options.role, options.site)
  const what = `add ${name} as ${grant.role} of ${sitesText(grant)}`
  await change(team, options, access => ({ what, ...planAddition(access, code, name, grant) }))
}

export async function teamRole(
  team: string,
  typed: string,
  role: TeamRole,
  options: GrantOptions,
): Promise<void> {
  const grant = await grantOf(role, options.site)
  await change(team, options, access => {
    const member = findMember(access.team, typed)
    const what = `make ${member.name} ${role} of ${sitesText(grant)}`
    return { what, account: member.account, call: roleCall(access, member, grant) }
  })
}

export async function teamRemove(team: string, typed: string, options: SendingOptions): Promise<void> {
  await change(team, options, async (access, chain) => {
    const member = findMember(access.team, typed)
    const { call, keys } = planRemoval(access, member)
    if (keys.length > 0)
      printWarning(`These keys end with ${member.name}: ${listed(keys.map(({ name }) => name))}.`)
    printWarning(
      `The passwords, service registrations and keys of domains that ${member.name} made end, with the zone ` +
        'transfers that use them. A zone file that this member signed expires unless somebody has its keys.',
    )
    // A removal may be urgent, so it does not depend on old logs of the chain.
    const left = await leftByMember(chain, access.team, member).catch(withoutFault)
    if (left === undefined) printWarning(`The domains and live versions of ${member.name} could not be read.`)
    const { domains = [], liveVersions = [], unreadSites = [] } = left ?? {}
    if (domains.length > 0)
      printWarning(
        `${member.name} keeps control of ${listed(domains)}. To end this, run ` +
          '`inxt domain claim DOMAIN SITE --owner team`, and change the name servers.',
      )
    for (const { site, cid, follows } of liveVersions)
      printWarning(
        `${member.name} chose the live version of ${site} (${cid ?? follows}), which reads the secrets.`,
      )
    if (unreadSites.length > 0)
      printWarning(`It is unknown who published the live version of ${listed(unreadSites)}.`)
    return { what: `remove ${member.name}`, account: member.account, call }
  })
}

export async function teamMembers(
  typed: string | undefined,
  options: AccountOptions & { readonly json: boolean },
): Promise<void> {
  await using chain = await openChainFor(options)
  teamRegistryOf(chain.addresses)
  const own = async (): Promise<string> =>
    (await readWalletAddress(chain.walletFile)) ?? (await chain.openWallet()).address
  const teams = typed === undefined ? await teamsOf(chain, await own()) : [await findTeam(chain, typed)]
  const members = teams.flatMap(team =>
    presentMembers(team).map(({ account, name, role, sites }) => ({
      team: team.address,
      account,
      name,
      role,
      sites,
    })),
  )
  if (options.json) return printJson(members)
  const terminal = createTerminal()
  if (teams.length === 0) terminal.line('\n  This wallet is in no team. `inxt team create` makes one.')
  for (const [team, rows] of Map.groupBy(members, member => member.team)) {
    terminal.line(`\n  team ${team}\n`)
    terminal.table(
      ['name', 'address', 'role', 'sites'],
      rows.map(member => [member.name, member.account, member.role, sitesText(member)]),
    )
  }
  terminal.line()
}
