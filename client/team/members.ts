// The members and the open invitations of a private network, with their roles.

import { Fault } from '../../base/fault.ts'
import { Members, type OpenInvitation } from '../../registry-contract/built-in/io/members.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { edgesOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { idOf } from '../../registry-contract/names/devices.ts'
import { nameOf, refusalOf } from '../../registry-contract/names/rights.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import type { Sites, TeamRole } from '../../registry-contract/names/team-change.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export type TeamChain = Pick<OpenChain, 'rpc' | 'reader' | 'addresses'>

/** An edge has the rights of an administrator. */
export type MemberRole = TeamRole | 'edge'

export interface ListedMember {
  readonly account: string
  readonly name: string
  readonly role: MemberRole
  readonly sites: Sites | undefined
  /** Domains in addition to those of the sites. */
  readonly domains: readonly string[] | undefined
  /** Undefined, like `address`, until the member has registered an edge. */
  readonly peerKey: string | undefined
  readonly address: string | undefined
  /** In ms since the epoch. Undefined for the creator. */
  readonly joinedAt: number | undefined
}

export interface ListedInvitation extends Omit<OpenInvitation, 'role'> {
  readonly id: string
  readonly role: MemberRole
  readonly sites: Sites | undefined
  readonly domains?: readonly string[] | undefined
  /** The name of the inviting member. */
  readonly by: string | undefined
}

export interface MemberList {
  readonly isTeam: true
  /** Set if the lists of sites and domains have only those of the caller. */
  readonly isPartial?: true
  readonly sequencer: string
  readonly members: readonly ListedMember[]
  readonly invitations: readonly ListedInvitation[]
}

/** Returns an invitation's short id: the start of its key's address. */
export const invitationId = ({ key }: Pick<OpenInvitation, 'key'>): string => idOf(key)

/** Faults: input/invalid on an open network, and those of the chain. */
export async function listMembers({ rpc, reader, addresses }: TeamChain): Promise<MemberList> {
  const contract = new Members(reader, addresses)
  const [list, open, edges, sequencer, team] = await Promise.all([
    contract.list(),
    contract.invitations(),
    edgesOn(rpc, addresses),
    rpc.call('eth_coinbase', []),
    readTeam(rpc, addresses),
  ])
  const roster = requireRoster(team)
  const joins = new Map(roster.history.flatMap(one => (one.kind === 'joined' ? [[one.account, one.at]] : [])))
  const members = list.map(member => {
    const { role = member.role, sites, domains } = roster.member(member.account) ?? {}
    const address = edges.find(edge => edge.peerKey === member.peerKey)?.addresses[0]
    const joinedAt = joins.get(member.account)
    return { ...member, role: member.role === 'edge' ? member.role : role, sites, domains, address, joinedAt }
  })
  const invitations = open.flatMap((one): ListedInvitation[] => {
    const { role = one.role, sites, domains, by, isEnded } = roster.invitation(one.key) ?? {}
    const terms = one.role === 'edge' ? { sites: sites && ('all' as const) } : { role, sites }
    return isEnded ? [] : [{ id: invitationId(one), ...one, ...terms, domains, by: by && nameOf(roster, by) }]
  })
  return {
    isTeam: true,
    ...(team?.isPartial && { isPartial: true }),
    sequencer: `${sequencer}`,
    members,
    invitations,
  }
}

/** `typed` is a name, the address of an edge, or a key. Fault input/invalid. */
export function findMember(members: readonly ListedMember[], typed: string): ListedMember {
  const byKey = members.filter(({ account }) => account === typed.toLowerCase())
  // Members choose their names, so a name that looks like another member's key must not hide that member.
  const found = byKey.length > 0 ? byKey : members.filter(one => [one.name, one.address].includes(typed))
  if (found.length === 1) return found[0]!
  if (found.length === 0) {
    throw new Fault('input/invalid', `there is no member ${JSON.stringify(typed.slice(0, 80))}`, {
      meaning: 'A member is named by its name, the address of its edge, or its key.',
      hint: '`inxt network members` lists them.',
    })
  }
  throw new Fault('input/invalid', `${typed} names ${found.length} members`, {
    meaning: 'Members may share a name, and edges may share an address.',
    hint: `Name one of their keys instead: ${found.map(keyAndTime).join(', ')}`,
  })
}

function keyAndTime({ account, joinedAt }: ListedMember): string {
  if (joinedAt === undefined) return account
  return `${account} (joined ${new Date(joinedAt).toISOString().slice(0, 19).replace('T', ' ')} UTC)`
}

/** Returns the members if the account may change them. Fault access/denied. */
export async function requireAdministrator(chain: TeamChain, account: string): Promise<MemberList> {
  const [list, team] = await Promise.all([listMembers(chain), readTeam(chain.rpc, chain.addresses)])
  const own = account.toLowerCase()
  const refusal = refusalOf(team!, own, 'administer', { owner: own }, Date.now())
  if (refusal === undefined) return list
  throw new Fault('access/denied', refusal, {
    meaning: 'Only administrators can change members, roles and invitations.',
    hint: 'Ask one that `inxt network members` lists, or run the command with sudo on a server of the network.',
  })
}

/** Fault input/invalid until the sequencer has converted the network (migrations/private-network.ts). */
export function requireRoster(team: Team | undefined): Roster {
  const roster = team?.rosterOf()
  if (roster !== undefined) return roster
  throw new Fault('input/invalid', 'the network has no roles yet', {
    hint: 'Upgrade the sequencer, which `inxt status` names. It then converts the network.',
  })
}
