// Makes and revokes the invitations of a private network.

import { Fault } from '../../base/fault.ts'
import type { ChainPeer } from '../../registry-contract/built-in/blocks.ts'
import { parseEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { chainOf, formatInvitation, type Invitation } from '../../registry-contract/built-in/invitation.ts'
import { Members, newInvitation } from '../../registry-contract/built-in/io/members.ts'
import {
  askForEdgeDefaults,
  type EdgeDefaults,
  noEdgeDefaults,
} from '../../registry-contract/built-in/new-edge-defaults.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { edgesOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { Sites } from '../../registry-contract/names/team-change.ts'
import {
  invitationId,
  type MemberList,
  type MemberRole,
  requireAdministrator,
  type TeamChain,
} from './members.ts'
import { reachFor, sendGrants, type Warns, warnOfUnknownSites } from './roles.ts'
import { usualInvitation, usualUsesOf } from './usual-invitation.ts'

export interface InvitationRequest {
  readonly role: MemberRole
  /** Without `sites` and `domains`, the role is for all sites. An empty list is refused. */
  readonly sites?: readonly string[] | undefined
  /** Domains in addition to those of `sites`. An empty list is refused. */
  readonly domains?: readonly string[] | undefined
  /** Validity of the invitation in hours. Defaults to 24. */
  readonly hours?: number | undefined
  /** The number of guests. The default is 20, and 1 for an administrator. */
  readonly uses?: number | undefined
  /** The settings that a new edge starts with. By default, an edge of the network is asked for its own. */
  readonly edgeDefaults?: EdgeDefaults | undefined
}

export interface MadeInvitation {
  /** Secret token for the guest. */
  readonly invitation: string
  /** Link that opens the invitation in the team's dashboard. Only for single-person invitations. */
  readonly link?: string
  readonly id: string
  readonly role: MemberRole
  readonly sites: Sites
  /** Set only if the invitation names domains. */
  readonly domains?: readonly string[]
  readonly expiresAt: number
  readonly uses: number
}

const hoursMax = 366 * 24

/** Faults: access/denied, input/invalid, and those of the chain. */
export async function invite(
  chain: TeamChain,
  wallet: Wallet,
  request: InvitationRequest & Warns,
): Promise<MadeInvitation> {
  const { role, hours = usualInvitation.hours, uses = usualUsesOf(role) } = request
  if (hours < 1 || hours > hoursMax)
    throw new Fault('input/invalid', `an invitation must be valid for 1 to ${hoursMax} hours`)
  if (uses < 1) throw new Fault('input/invalid', 'an invitation needs at least 1 use')
  const { sites, domains } = reachFor(role, request.sites ?? [], request.domains)
  const list = await requireAdministrator(chain, wallet.address)
  const { rpc, addresses } = chain
  warnOfUnknownSites((await readTeam(rpc, addresses))!, sites, request)
  const { chainId } = addresses
  const defaults =
    role === 'edge'
      ? (request.edgeDefaults ?? (await askForEdgeDefaults(rpc, chainId, wallet, Date.now())))
      : noEdgeDefaults
  // A link stays in the browser's history, so it must be worthless after one use.
  const dashboard = role !== 'edge' && uses === 1 ? await dashboardUrl(chain) : undefined
  const made = newInvitation(role === 'edge' ? role : 'publisher', hours, uses)
  const invitation = await invitationText(chain, { ...made, ...defaults })
  const contract = new Members(chain.reader, addresses)
  await freePlace(contract, wallet, list)
  if (role !== 'edge') await wallet.send(teamCall({ kind: 'invited', key: made.key, role, sites }))
  await sendGrants(wallet, made.key, { domains })
  await contract.invite(wallet, made)
  const { expiresAt } = made
  return {
    invitation,
    id: invitationId(made),
    role,
    sites,
    ...(domains.length > 0 && { domains }),
    expiresAt,
    uses,
    ...(dashboard && { link: `${dashboard}#join/${invitation}` }),
  }
}

/** Adds what a guest needs to find and verify the network. Faults of the chain. */
export async function invitationText(
  chain: TeamChain,
  terms: Omit<Invitation, 'chainId' | 'chain' | 'edges'>,
): Promise<string> {
  const { rpc, addresses } = chain
  const newest = (await rpc.call('eth_getBlockByNumber', ['latest', false])) as Record<
    'number' | 'hash',
    string
  >
  return formatInvitation({
    ...terms,
    chainId: addresses.chainId,
    chain: chainOf(addresses, { number: Number(newest.number), hash: newest.hash }),
    edges: await edgesForGuests(chain),
  })
}

/** Returns undefined if the edges serve no dashboard at the suffix. Faults of the chain. */
export async function dashboardUrl({ rpc, addresses }: TeamChain): Promise<string | undefined> {
  const edge = (await edgesOn(rpc, addresses)).find(({ httpsPort }) => httpsPort !== 0)
  return edge && new URL(`https://${addresses.suffix}:${edge.httpsPort}`).href
}

/** The contract still counts the invitations of former administrators against its limit. */
async function freePlace(contract: Members, wallet: Wallet, { invitations }: MemberList): Promise<void> {
  const ended = (await contract.invitations()).find(
    ({ key }) => !invitations.some(valid => valid.key === key),
  )
  if (ended !== undefined) await contract.revoke(wallet, ended.key)
}

/** An invitation names only a few edges, so the one that has just answered comes first. */
async function edgesForGuests({ rpc, addresses }: TeamChain): Promise<ChainPeer[]> {
  const edges = (await edgesOn(rpc, addresses)).map(edge => ({ ...edge, address: edge.addresses[0]! }))
  const [answering] = parseEdgeUrls(rpc.url)
  const isAnswering = ({ peerKey }: ChainPeer): number => Number(peerKey === answering?.peerKey)
  return edges.sort((a, b) => isAnswering(b) - isAnswering(a))
}

/** Members who have used the invitation stay. Faults: access/denied, input/invalid, and those of the chain. */
export async function revokeInvitation(chain: TeamChain, wallet: Wallet, id: string): Promise<void> {
  const { invitations } = await requireAdministrator(chain, wallet.address)
  const found = invitations.find(open => open.id === id)
  if (found === undefined) {
    throw new Fault('input/invalid', `no open invitation has the id ${id}`, {
      meaning: 'It may have expired, be used up, or be revoked already.',
      hint: '`inxt network members` lists the open invitations.',
    })
  }
  await new Members(chain.reader, chain.addresses).revoke(wallet, found.key)
}
