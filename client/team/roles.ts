// Changes what a member of a team may do.

import { Fault } from '../../base/fault.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { Reach } from '../../registry-contract/names/roster.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import { listMax, type Sites, type TeamRole } from '../../registry-contract/names/team-change.ts'
import type { AsksFirst } from '../operations/question.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { devicesLinkedBy } from './describe-devices.ts'
import {
  findMember,
  type ListedMember,
  type MemberRole,
  requireAdministrator,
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
const domainsMax = 1000

/** Returns all sites if both lists are empty. Fault input/invalid. */
export function reachFor(
  role: MemberRole,
  labels: readonly string[],
  typedDomains: readonly string[] = [],
): Reach {
  const sites = [...new Set(labels)].sort()
  const domains = [...new Set(typedDomains.map(typed => requireDomain(typed)))].sort()
  if (sites.length + domains.length === 0) return { sites: 'all', domains }
  if (role === 'administrator' || role === 'edge')
    throw new Fault('input/invalid', `an ${role} has every right to all sites`, {
      hint: 'Only a publisher or a viewer can be limited to named sites or domains.',
    })
  if (domains.length > domainsMax)
    throw new Fault('input/invalid', `a role can name at most ${domainsMax} domains`)
  if (sites.length <= listMax) return { sites, domains }
  throw new Fault('input/invalid', `a role can name at most ${listMax} sites at once`, {
    hint: '`inxt network assign` gives a publisher further sites.',
  })
}

export type Warns = Pick<SignedRequest, 'onWarning'>

/** A right to a free name lets the member register it, so an unknown name is not refused. */
export function warnOfUnknownSites(team: Team, sites: Sites, { onWarning }: Warns): void {
  const unknown = sites === 'all' ? [] : sites.filter(label => team.ownersOf(label).length === 0)
  if (unknown.length > 0) onWarning?.(`There is no site ${unknown.join(', ')} yet. Check the spelling.`)
}

interface WantedRole extends AsksFirst, Warns {
  readonly member: string
  readonly role: TeamRole
  readonly sites?: Sites | undefined
  readonly domains?: readonly string[] | undefined
}

function reachAfter(before: ListedMember, wanted: WantedRole): Reach {
  const kept = wanted.role === 'administrator' ? ({ sites: 'all', domains: [] } as const) : before
  const sites = wanted.sites ?? kept.sites!
  const domains = wanted.domains ?? (wanted.sites === undefined ? kept.domains! : [])
  if (sites === 'all' && domains.length > 0)
    throw new Fault('input/invalid', 'a role for all sites includes all domains', {
      hint: 'To limit the member, name only the sites and domains that it gets.',
    })
  if (sites === 'all' || sites.length + domains.length === 0) return { sites, domains }
  return reachFor(wanted.role, sites, domains)
}

/**
 * Changes the role of a member. Without `sites`, a publisher or viewer keeps the present ones, and by default its
 * domains. Faults: access/denied, input/invalid, input/declined, and those of the chain.
 */
export async function setRole(chain: TeamChain, wallet: Wallet, wanted: WantedRole): Promise<RoleChange> {
  const { role } = wanted
  const list = await requireAdministrator(chain, wallet.address)
  const before = findMember(list.members, wanted.member)
  const { account } = before
  const unchanged = { before, after: before, endedInvitations: [], endedDevices: [], block: undefined }
  if (before.role === role && (wanted.sites ?? wanted.domains) === undefined) return unchanged
  const { sites, domains } = reachAfter(before, wanted)
  const after = { ...before, role, sites, domains }
  const textOf = (some: Sites = []): string => JSON.stringify(some === 'all' ? some : some.toSorted())
  const team = (await readTeam(chain.rpc, chain.addresses))!
  const roster = team.people
  const isLast = !list.members.some(one => one !== before && one.role === 'administrator')
  if (role !== 'administrator' && isLast && roster.memberOf(wallet.address.toLowerCase()) === account)
    throw new Fault('input/invalid', `${before.name} is the last administrator`, {
      hint: 'Make another member an administrator first. Otherwise only root on a server could change the team.',
    })
  warnOfUnknownSites(team, wanted.sites ?? [], wanted)
  const keepsDomains = before.domains!.every(domain => domains.includes(domain))
  // A change of the role takes all domains away until they are granted again.
  if (before.role === role && textOf(before.sites) === textOf(sites) && keepsDomains) {
    const added = domains.filter(domain => !before.domains!.includes(domain))
    return { ...unchanged, after, block: await sendGrants(wallet, account, { domains: added }) }
  }
  const demoted = role === 'administrator' ? [] : roster.withDevices(account)
  const endedInvitations = list.invitations.flatMap(({ id, key }) =>
    demoted.includes(roster.invitation(key)?.by ?? '') ? id : [],
  )
  const endedDevices = devicesLinkedBy(roster, demoted, wallet.address.toLowerCase())
  const details = [
    `${before.name} linked these devices of colleagues, which are revoked: ${endedDevices.join(', ')}.`,
  ]
  const question = { kind: 'consent', details, text: `Make ${before.name} a ${role}?` } as const
  if (endedDevices.length > 0 && (await wanted.askFirst?.(question)) === false)
    throw new Fault('input/declined', 'Nothing was changed.', { hint: 'Try again, and confirm the change.' })
  const { blockNumber } = await wallet.send(teamCall({ kind: 'role', account, role, sites }))
  const block = (await sendGrants(wallet, account, { domains })) ?? blockNumber
  return { before, after, endedInvitations, endedDevices, block }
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
  return await sendGrants(wallet, account, { sites, domains })
}

/** `account` is a member or the key of an invitation. Returns the last block, if any. Faults of the chain. */
export async function sendGrants(
  wallet: Wallet,
  account: string,
  given: { readonly sites?: readonly string[]; readonly domains: readonly string[] },
): Promise<number | undefined> {
  const sites = [...(given.sites ?? [])]
  const domains = [...given.domains]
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
