// Lists, creates and revokes API tokens, and the keys of single sites and domains.

import { Fault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import type { Sites } from '../../registry-contract/names/team-change.ts'
import type { Admission } from '../domains/give-secrets.ts'
import { reportIncomplete } from '../edges/incomplete-list.ts'
import { labelOf, type SignedRequest, withWallet } from '../operations/signed-request.ts'
import { sendWithConsent } from '../wallet/cost-consent.ts'
import type { KeySession } from './key-team.ts'
import * as listing from './list-keys.ts'
import { type NewKey, newKey, parseKeyScopes, requireTerms } from './new-key.ts'
import * as revoking from './revoke-key.ts'

export interface KeysRequest extends SignedRequest {
  /** Chooses between the teams of an open network, by the address of one or by one of its sites. */
  readonly team?: string | undefined
}

export interface KeyRequest extends KeysRequest {
  readonly name: string
  /** Sites that the key covers, including their domains. */
  readonly sites: Sites
  /** Additional domains for the scope `dns`. */
  readonly domains?: readonly string[]
  /** Scopes as in `inxt key new`, such as `publish` and `values`. */
  readonly scopes: readonly string[]
  /** Expiry time, in ms since the epoch. */
  readonly untilAt?: number | undefined
  /** Gas funding for the key on an open network. Defaults to 0.01 ETH if it may publish. */
  readonly gasWei?: bigint | undefined
  /** Edges that get the TSIG secret of a key with the scope `dns`. */
  readonly edges?: Admission | undefined
}

/** Lists the keys of all kinds. Faults: net/unreachable without `onIncomplete`, wallet/*, chain/*. */
export async function listKeys(request: KeysRequest & listing.KeyFilter): Promise<listing.KeyList> {
  const site = request.site === undefined ? undefined : await labelOf(request.site)
  const filter = { site, hasEnded: request.hasEnded }
  const list = await withKeySession(request, session => listing.listKeys(session, filter))
  if (list.unreadDomains.length > 0)
    reportIncomplete(request, `no edge answers with the records of ${listed(list.unreadDomains)}`)
  return list
}

/** Creates an API token, which is stored nowhere. Faults: input/invalid, access/denied, wallet/*, chain/*. */
export async function createKey(request: KeyRequest): Promise<NewKey> {
  const { name, domains = [], untilAt = null, edges } = request
  const sites = request.sites === 'all' ? 'all' : await Promise.all(request.sites.map(labelOf))
  const terms = requireTerms({ name, sites, domains, scopes: parseKeyScopes(request.scopes), untilAt })
  if (terms.scopes.length === 0)
    throw new Fault('input/invalid', 'the key has no scope', {
      hint: 'Choose what it may do, such as publish.',
    })
  if (edges !== undefined && !terms.scopes.includes('dns'))
    throw new Fault('input/invalid', '--edges is for a key with the scope dns')
  const { gasWei = terms.scopes.includes('publish') ? 10n ** 16n : 0n } = request
  return withKeySession(request, session => newKey(session, terms, gasWei, edges))
}

/** Revokes a key of `listKeys`, and names what it left behind. Faults as `createKey`. */
export function revokeKey(request: KeysRequest & { readonly name: string }): Promise<revoking.RevokedKey> {
  return withKeySession(request, session => revoking.revokeKey(session, request.name))
}

function withKeySession<T>(request: KeysRequest, use: (session: KeySession) => Promise<T>): Promise<T> {
  const { team, onProgress } = request
  return withWallet(request, (chain, wallet) =>
    use({
      chain,
      wallet,
      team,
      onProgress,
      send: (what, call) => sendWithConsent(request, wallet, what, call),
    }),
  )
}
