// Members, invitations and keys for a caller that has no open chain.

import { Fault } from '../../base/fault.ts'
import type { KeySession } from '../keys/key-team.ts'
import * as listing from '../keys/list-keys.ts'
import { type KeyTerms, type NewKey, newKey, parseKeyScopes, requireTerms } from '../keys/new-key.ts'
import * as revoking from '../keys/revoke-key.ts'
import { type OwnSite, ownSites } from '../own-sites.ts'
import { labelOf, type SignedRequest, withWallet } from '../signed-request.ts'
import * as invitations from './invitations.ts'
import * as members from './members.ts'

export interface InviteRequest extends SignedRequest, Omit<invitations.InvitationRequest, 'edgeDefaults'> {}

export interface KeyRequest extends SignedRequest, Pick<KeyTerms, 'name' | 'sites' | 'scopes'> {
  /** The key is void from this time on, in ms since the epoch. */
  readonly untilAt?: number
}

/** Lists the members and open invitations of a private network. Faults: input/invalid, chain/*. */
export function listMembers(request: SignedRequest): Promise<members.MemberList> {
  return withWallet(request, chain => members.listMembers(chain))
}

/** Makes an invitation to a private network. Faults: access/denied, input/invalid, chain/*. */
export async function inviteMember(request: InviteRequest): Promise<invitations.MadeInvitation> {
  const sites = await Promise.all((request.sites ?? []).map(labelOf))
  return withWallet(request, (chain, wallet) => invitations.invite(chain, wallet, { ...request, sites }))
}

/** Ends an invitation. Those who have used it stay members. Faults: access/denied, input/invalid, chain/*. */
export function revokeInvitation(request: SignedRequest & { readonly id: string }): Promise<void> {
  return withWallet(request, (chain, wallet) => invitations.revokeInvitation(chain, wallet, request.id))
}

/** Lists the valid keys of all kinds. Faults: wallet/*, chain/*. */
export function listKeys(request: SignedRequest): Promise<listing.KeyList> {
  return withWallet(request, (chain, wallet) => listing.listKeys({ chain, wallet }))
}

/** Makes a key on a private network. Its token is stored nowhere. Faults: input/invalid, access/denied, chain/*. */
export async function createKey(request: KeyRequest): Promise<NewKey> {
  const { name, untilAt = null } = request
  const sites = request.sites === 'all' ? 'all' : await Promise.all(request.sites.map(labelOf))
  const terms = requireTerms({ name, sites, domains: [], scopes: parseKeyScopes(request.scopes), untilAt })
  return withKeySession(request, session => newKey(session, terms))
}

/** Revokes a key of `listKeys` on a private network, and names what it left behind. Faults as `createKey`. */
export function revokeKey(request: SignedRequest & { readonly name: string }): Promise<revoking.RevokedKey> {
  return withKeySession(request, session => revoking.revokeKey(session, request.name))
}

function withKeySession<T>(request: SignedRequest, use: (session: KeySession) => Promise<T>): Promise<T> {
  return withWallet(request, (chain, wallet) => {
    if (chain.addresses.builtIn !== undefined) return use({ chain, wallet })
    throw new Fault('input/invalid', 'a change of keys costs gas on an open network', {
      hint: 'Use `inxt key`, which shows the cost first.',
    })
  })
}

/** Lists the sites that the signer has a right to. Faults: wallet/*, chain/*. */
export function listSites(request: SignedRequest): Promise<OwnSite[]> {
  return withWallet(request, (chain, wallet) => ownSites(chain, wallet.address))
}
