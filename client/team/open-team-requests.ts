// The people of a team on an open network. A private network is one team, with the functions of team-requests.ts.

import { Fault, withoutFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import { teamRegistryOf } from '../../registry-contract/io/wallet/team-transactions.ts'
import { normalizeLabel } from '../../registry-contract/names/normalize-label.ts'
import type { TeamRole } from '../../registry-contract/names/team-change.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { refuseEmpty } from '../operations/optional-lists.ts'
import { createSteps } from '../operations/progress.ts'
import { type SignedRequest, signerAddress } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { sendWithConsent } from '../wallet/cost-consent.ts'
import {
  createdTeam,
  findMember,
  type Grant,
  joinCode,
  leftByMember,
  newTeamCall,
  planAddition,
  planRemoval,
  presentMembers,
  roleCall,
  type TeamAccess,
} from './change-open-team.ts'
import { findTeam, teamsOf } from './open-teams.ts'
import type { RoleRequest } from './team-requests.ts'

export interface TeamRequest extends SignedRequest {
  /** The address of the team, or one of its sites. */
  readonly team: string
}

export interface GrantRequest extends TeamRequest {
  readonly role: TeamRole
  /** If omitted, the role is for all sites. An empty list is refused. */
  readonly sites?: readonly string[] | undefined
}

export interface ChangedTeam extends AppliedChange {
  readonly team: string
  readonly account: string
  readonly transaction: string
}

export interface OpenTeamMember extends Grant {
  readonly team: string
  readonly account: string
  readonly name: string
}

/** Creates a team. The signer is its administrator, under `name`. Faults: input/invalid, wallet/*, chain/*. */
export async function createTeam(
  request: SignedRequest & { readonly name: string },
): Promise<{ team: string; transaction: string }> {
  await using chain = await openChainOf(request, request.network.edges)
  const call = newTeamCall(chain.addresses, request.name)
  const { transaction } = await sendWithConsent(request, await chain.openWallet(), 'create a team', call)
  const team = await createdTeam(chain, transaction)
  return { team, transaction }
}

/** Returns the signer's consent to join, which an administrator passes to `addToTeam`. Faults as `createTeam`. */
export async function makeJoinCode(request: TeamRequest): Promise<{ team: string; code: string }> {
  await using chain = await openChainOf(request, request.network.edges)
  const team = await findTeam(chain, request.team)
  const code = await joinCode(await chain.openWallet(), team)
  return { team: team.address, code }
}

/** Adds the maker of a join code. Faults: access/denied, input/invalid, wallet/*, chain/*. */
export async function addToTeam(
  request: GrantRequest & { readonly code: string; readonly name: string },
): Promise<ChangedTeam> {
  const { code, name } = request
  refuseEmpty('sites', request.sites, 'all sites')
  const grant = await grantOf(request.role, request.sites)
  const what = `add ${name} as ${grant.role} of ${sitesText(grant)}`
  return await change(request, access => ({ what, ...planAddition(access, code, name, grant) }))
}

/** Changes the role or the sites of a member. Faults as `addToTeam`. */
export async function setOpenTeamRole(request: TeamRequest & RoleRequest): Promise<ChangedTeam> {
  const { role, sites } = request
  const named = sites === 'all' || sites === 'keep' ? undefined : sites
  refuseEmpty('sites', named, 'all sites')
  const wanted = await grantOf(role, named)
  return await change(request, access => {
    const member = findMember(access.team, request.member)
    const grant = sites === 'keep' && role !== 'administrator' ? { role, sites: member.sites } : wanted
    const what = `make ${member.name} ${role} of ${sitesText(grant)}`
    return { what, account: member.account, call: roleCall(access, member, grant) }
  })
}

/** Removes a member. `onWarning` gets what ends and what stays, before `confirm` is called. Faults as `addToTeam`. */
export async function removeFromTeam(
  request: TeamRequest & { readonly member: string },
): Promise<ChangedTeam> {
  return await change(request, async (access, chain) => {
    const member = findMember(access.team, request.member)
    const { call, keys } = planRemoval(access, member)
    if (keys.length > 0)
      request.onWarning?.(
        `These keys are revoked when ${member.name} is removed: ${listed(keys.map(({ name }) => name))}.`,
      )
    request.onWarning?.(
      `The passwords, service registrations and keys of domains that ${member.name} created are revoked, ` +
        'with the zone transfers that use them. A zone file that this member signed expires unless ' +
        'somebody has its keys.',
    )
    // A removal may be urgent, so it does not depend on old logs of the chain.
    const left = await leftByMember(chain, access.team, member).catch(withoutFault)
    if (left === undefined)
      request.onWarning?.(`The domains and live versions of ${member.name} could not be read.`)
    const { domains = [], liveVersions = [], unreadSites = [] } = left ?? {}
    if (domains.length > 0)
      request.onWarning?.(
        `${member.name} keeps control of ${listed(domains)}. To end this, run ` +
          '`inxt domain claim DOMAIN SITE --owner team`, and change the name servers.',
      )
    for (const { site, cid, follows } of liveVersions)
      request.onWarning?.(
        `${member.name} chose the live version of ${site} (${cid ?? follows}), which reads the secrets.`,
      )
    if (unreadSites.length > 0)
      request.onWarning?.(`It is unknown who published the live version of ${listed(unreadSites)}.`)
    return { what: `remove ${member.name}`, account: member.account, call }
  })
}

/** Lists the members of a team, or else of all teams of the signer. Faults: input/invalid, chain/*. */
export async function listOpenTeamMembers(
  request: SignedRequest & { readonly team?: string | undefined },
): Promise<OpenTeamMember[]> {
  await using chain = await openChainOf(request, request.network.edges)
  teamRegistryOf(chain.addresses)
  const teams =
    request.team === undefined
      ? await teamsOf(chain, await signerAddress(request, chain))
      : [await findTeam(chain, request.team)]
  return teams.flatMap(team =>
    presentMembers(team).map(({ account, name, role, sites }) => ({
      team: team.address,
      account,
      name,
      role,
      sites,
    })),
  )
}

interface Change {
  readonly what: string
  readonly account: string
  readonly call: Call
}

/** Sends one change, and waits until the edges apply it. */
async function change(
  request: TeamRequest,
  plan: (access: TeamAccess, chain: OpenChain) => Change | Promise<Change>,
): Promise<ChangedTeam> {
  await using chain = await openChainOf(request, request.network.edges)
  const team = await findTeam(chain, request.team)
  const wallet = await chain.openWallet()
  const { what, account, call } = await plan({ addresses: chain.addresses, team, by: wallet.address }, chain)
  const { transaction, blockNumber } = await sendWithConsent(request, wallet, what, call)
  const applied = await confirmAtEdges(chain, blockNumber, createSteps(request.onProgress))
  return { team: team.address, account, transaction, ...applied }
}

async function grantOf(role: TeamRole, typed: readonly string[] = []): Promise<Grant> {
  if (typed.length === 0) return { role, sites: 'all' }
  if (role === 'administrator')
    throw new Fault('input/invalid', 'An administrator has all sites.', { hint: 'Leave --site out.' })
  const names = await Promise.all(typed.flatMap(one => one.split(',')).map(one => normalizeLabel(one)))
  return { role, sites: [...new Set(names.map(({ label }) => label))] }
}

export const sitesText = ({ sites }: Grant): string => (sites === 'all' ? 'all sites' : sites.join(', '))
