// Lists and changes the members and invitations of a private network.

import { isFault } from '../../base/fault.ts'
import type { TeamRole } from '../../registry-contract/names/team-change.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { sitesHealthOn } from '../health/site-health.ts'
import { healthOfSite, rankOfState, type SiteHealth } from '../health/site-state.ts'
import { type OwnSite, ownSites } from '../names/own-sites.ts'
import { refuseEmpty } from '../operations/optional-lists.ts'
import { createSteps } from '../operations/progress.ts'
import type { AsksFirst } from '../operations/question.ts'
import { labelOf, type SignedRequest, withWallet } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { type History, readHistory } from './history.ts'
import * as invitations from './invitations.ts'
import * as members from './members.ts'
import * as roles from './roles.ts'
import { answeringEdges } from './stale-registrations.ts'

export interface InviteRequest extends SignedRequest, invitations.InvitationRequest {}

export interface RoleRequest extends SignedRequest, AsksFirst {
  /** The name or the account of a member. */
  readonly member: string
  readonly role: TeamRole
  /** Default: `all`, or none with `domains`. With `keep`, the sites stay the same. An empty list is refused. */
  readonly sites?: readonly string[] | 'all' | 'keep' | undefined
  /** Domains in addition to those of the sites. Default: none, or the same with `keep`. An empty list is refused. */
  readonly domains?: readonly string[] | undefined
}

export interface ChangedRole extends Omit<roles.RoleChange, 'block'>, Partial<AppliedChange> {
  /** False if the member already had the role. */
  readonly isChanged: boolean
}

export interface ChangesRequest extends SignedRequest {
  /** A site, a domain, a member, a device or a key. A site also lists the changes of its secrets. */
  readonly subject?: string | undefined
  /** 30 by default, 1000 at most. */
  readonly limit?: number
}

export interface TeamMember extends members.ListedMember {
  /** Whether the member's edge answers with its key; undefined without an edge. */
  readonly isAnswering: boolean | undefined
}

export interface TeamList extends Omit<members.MemberList, 'members' | 'invitations'> {
  readonly members: readonly TeamMember[]
  readonly invitations: readonly Omit<members.ListedInvitation, 'key'>[]
}

/** Lists the members and open invitations of a private network. Faults: input/invalid, chain/*. */
export async function listMembers(request: SignedRequest): Promise<TeamList> {
  await using chain = await openChainOf(request, request.network.edges)
  const list = await members.listMembers(chain)
  const answering = await answeringEdges(chain)
  return {
    ...list,
    members: list.members.map(member => ({
      ...member,
      isAnswering: member.peerKey === undefined ? undefined : answering.has(member.peerKey),
    })),
    invitations: list.invitations.map(({ key: _, ...terms }) => terms),
  }
}

/** Makes an invitation to a private network. Faults: access/denied, input/invalid, chain/*. */
export async function inviteMember(request: InviteRequest): Promise<invitations.MadeInvitation> {
  refuseEmpty('sites', request.sites, 'all sites')
  refuseEmpty('domains', request.domains, 'the domains of the sites')
  const sites = await Promise.all((request.sites ?? []).map(labelOf))
  return withWallet(request, (chain, wallet) => invitations.invite(chain, wallet, { ...request, sites }))
}

/** Revokes an invitation. Members who have used it stay. Faults: access/denied, input/invalid, chain/*. */
export function revokeInvitation(request: SignedRequest & { readonly id: string }): Promise<void> {
  return withWallet(request, (chain, wallet) => invitations.revokeInvitation(chain, wallet, request.id))
}

/** Changes the role, sites or domains of a member. Faults: access/denied, input/*, chain/*. */
export async function setRole(request: RoleRequest): Promise<ChangedRole> {
  const { domains, sites: typed = domains === undefined ? 'all' : [] } = request
  const isList = typed !== 'all' && typed !== 'keep'
  if (typeof request.sites === 'object') refuseEmpty('sites', request.sites, 'all sites')
  refuseEmpty('domains', domains, 'the domains of the sites')
  const wanted = isList ? await Promise.all(typed.map(labelOf)) : typed
  const sites = wanted === 'keep' ? undefined : wanted
  return withWallet(request, async (chain, wallet) => {
    const { block, ...change } = await roles.setRole(chain, wallet, { ...request, sites })
    if (block === undefined) return { ...change, isChanged: false }
    return {
      ...change,
      isChanged: true,
      ...(await confirmAtEdges(chain, block, createSteps(request.onProgress))),
    }
  })
}

/** Lists who changed what in a private network, newest first. Faults: input/invalid, edge/failed, net/*, chain/*. */
export async function listChanges(request: ChangesRequest): Promise<History> {
  await using chain = await openChainOf(request, request.network.edges)
  return await readHistory(chain, { ...request, limit: request.limit ?? 30, hasSecrets: true })
}

export interface SitesRequest extends SignedRequest {
  /** Adds what the visitors of each site get, and puts failing sites first. The wallet signs that request. */
  readonly withHealth?: boolean
}

/** Lists the sites that the signer has a right to. Faults: wallet/*, chain/*. */
export function listSites(request: SitesRequest): Promise<OwnSite[]> {
  return withWallet(request, async (chain, wallet) => {
    const sites = await ownSites(chain, wallet.address)
    if (!request.withHealth || sites.length === 0) return sites
    try {
      const troubled = (await sitesHealthOn(chain, wallet, request.network.edges)).sites
      const rank = ({ health }: OwnSite): number => rankOfState(health?.state ?? 'live')
      return sites.map(site => withHealth(site, troubled)).sort((a, b) => rank(a) - rank(b))
    } catch (error) {
      if (!isFault(error)) throw error
      request.onWarning?.(`The health of the sites is unknown: ${error.message}`)
      return sites
    }
  })
}

function withHealth(site: OwnSite, troubled: readonly SiteHealth[]): OwnSite {
  const { state, reason } = healthOfSite(troubled, site.name)
  const isServed = (site.cid ?? site.follows) !== undefined && site.expiresAt > Date.now()
  return state === 'live' && !isServed ? site : { ...site, health: { state, reason } }
}
