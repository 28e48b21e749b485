// Changes what a member of a team may do.

import { Fault } from '../../base/fault.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { Reach } from '../../registry-contract/names/roster.ts'
import { listMax, type Sites, type TeamRole } from '../../registry-contract/names/team-change.ts'
import { devicesLinkedBy } from './describe-devices.ts'
import {
  findMember,
  type ListedMember,
  type MemberRole,
  requireAdministrator,
  requireRoles,
  type TeamChain,
} from './members.ts'

export interface RoleChange {
  readonly before: ListedMember
  readonly after: ListedMember
  /** Revoked invitations of a former administrator. */
  readonly endedInvitations: readonly string[]
  /** Revoked devices of colleagues, which a former administrator had linked. */
  readonly endedDevices: readonly string[]
  /** Undefined if the member already had the role. */
  readonly block: number | undefined
}

/** Number of maximum-length domains that fit in one transaction. */
const domainsAtOnce = 25

/** Returns all sites for an empty list. Fault input/invalid. */
export function sitesFor(role: MemberRole, labels: readonly string[]): Sites {
  const sites = [...new Set(labels)].sort()
  if (sites.length === 0) return 'all'
  if (role === 'administrator' || role === 'edge')
    throw new Fault('input/invalid', `an ${role} has every right to all sites`, {
      hint: 'Only a publisher or a viewer can be limited to named sites.',
    })
  if (sites.length <= listMax) return sites
  throw new Fault('input/invalid', `a role can name at most ${listMax} sites at once`, {
    hint: '`inxt network assign` gives a publisher further sites.',
  })
}

/**
 * Changes the role of a member. Without `sites`, a publisher or viewer keeps the present ones. Faults: access/denied,
 * input/invalid, and those of the chain.
 */
export async function setRole(
  chain: TeamChain,
  wallet: Wallet,
  wanted: { readonly member: string; readonly role: TeamRole; readonly sites?: Sites | undefined },
): Promise<RoleChange> {
  const { role } = wanted
  const list = await requireAdministrator(chain, wallet.address)
  requireRoles(list)
  const before = findMember(list.members, wanted.member)
  const { account } = before
  const kept = role === 'administrator' ? 'all' : before.sites!
  const listed = wanted.sites ?? kept
  const unchanged = { before, after: before, endedInvitations: [], endedDevices: [], block: undefined }
  if (before.role === role && wanted.sites === undefined) return unchanged
  const sites = listed === 'all' || listed.length === 0 ? listed : sitesFor(role, listed)
  const textOf = (some: Sites = []): string => JSON.stringify(some === 'all' ? some : some.toSorted())
  if (before.role === role && textOf(before.sites) === textOf(sites) && before.domains?.length === 0)
    return unchanged
  const roster = (await readTeam(chain.rpc, chain.addresses))!.people
  const { blockNumber } = await wallet.send(teamCall({ kind: 'role', account, role, sites }))
  const demoted = role === 'administrator' ? [] : roster.withDevices(account)
  const endedInvitations = list.invitations.flatMap(({ id, key }) =>
    demoted.includes(roster.invitation(key)?.by ?? '') ? id : [],
  )
  const endedDevices = devicesLinkedBy(roster, demoted, wallet.address.toLowerCase())
  const after = { ...before, role, sites, domains: [] }
  return { before, after, endedInvitations, endedDevices, block: blockNumber }
}

/** Fault input/invalid. */
export function requirePublisher({ name, role }: ListedMember): void {
  if (role !== 'viewer') return
  throw new Fault('input/invalid', `${name} is a viewer, and cannot be given a site`, {
    hint: 'Make the member a publisher with `inxt network role`, and name the sites with --site.',
  })
}

/**
 * Adds to what a publisher may change. Returns the last block, or undefined if the member had all of it. Faults:
 * access/denied, input/invalid, and those of the chain.
 */
export async function grantSites(
  wallet: Wallet,
  member: ListedMember,
  given: Reach & { readonly sites: readonly string[] },
): Promise<number | undefined> {
  requirePublisher(member)
  const { account, sites: own = [], domains: ownDomains = [] } = member
  if (own === 'all') return undefined
  const sites = given.sites.filter(label => !own.includes(label))
  const domains = given.domains.filter(domain => !ownDomains.includes(domain))
  let block: number | undefined
  while (sites.length + domains.length > 0) {
    const part =
      sites.length > 0
        ? { sites: sites.splice(0, listMax), domains: [] }
        : { sites: [], domains: domains.splice(0, domainsAtOnce) }
    block = (await wallet.send(teamCall({ kind: 'granted', account, ...part }))).blockNumber
  }
  return block
}
