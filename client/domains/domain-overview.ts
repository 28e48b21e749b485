// Lists the domains of an account or its team, with their sites, delegation and DNSSEC state.

import { readTeam } from '../../registry-contract/io/read-team.ts'
import { domainRefusal } from '../../registry-contract/names/domain-rights.ts'
import { isRecent } from '../../registry-contract/names/team.ts'
import { type SignedRequest, signerAddress } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type DomainState, readDomainStates } from './domain-states.ts'
import { domainErrorOf, ownDomainsIn } from './own-domains.ts'

export interface ListedDomain extends Omit<DomainState, 'sites'> {
  /** The sites that its hosts show. Without an answer of the edges, it has only the site of the claim. */
  readonly sites: readonly string[]
  /** Whether the caller may change its records. */
  readonly mayChange: boolean
}

export interface DomainList {
  /** Sorted by name. */
  readonly domains: readonly ListedDomain[]
  /** The domains that the team has released in the last 30 days, sorted by name. */
  readonly released: readonly { readonly domain: string; readonly releasedAt: number }[]
  /** Whether there may be other domains, to which the caller has no right. */
  readonly isPartial: boolean
  /** Says why the states are `unclear`, if no edge has reported them. */
  readonly warnings: readonly string[]
}

/** Lists the domains that the signer may see. Faults: wallet/*, chain/*. */
export async function listDomains(request: SignedRequest): Promise<DomainList> {
  await using chain = await openChainOf(request, request.network.edges)
  return await domainsOf(chain, await signerAddress(request, chain))
}

/** Faults of the chain. */
export async function domainsOf(chain: OpenChain, account: string): Promise<DomainList> {
  const team = await readTeam(chain.rpc, chain.addresses)
  const known = await ownDomainsIn(chain, team, account.toLowerCase())
  const own = known.filter(({ maySee }) => maySee)
  const isPartial = team?.isPartial === true || own.length < known.length
  const warnings: string[] = []
  const claims = own.map(({ claim }) => claim)
  const states = await readDomainStates(chain.edges, claims).catch(error => {
    const { message, hint } = domainErrorOf(error)
    warnings.push(`${message}. ${hint}`)
  })
  const unknown = { isServed: false, delegation: 'unclear', dnssec: 'unclear' } as const
  const domains = own.map(({ claim: { name, owner }, label, mayChange }): ListedDomain => {
    const state = states?.get(name)
    const sites = state?.sites ?? (label === undefined ? [] : [label])
    return { domain: name, owner, ...unknown, hosts: [], servers: [], ...state, sites, mayChange }
  })
  const released = (team?.released() ?? [])
    .filter(one => isRecent(one, Date.now()) && !domainRefusal(team!, account.toLowerCase(), one, Date.now()))
    .map(({ claim, releasedAt }) => ({ domain: claim.name, releasedAt }))
    .sort((a, b) => (a.domain < b.domain ? -1 : 1))
  return { domains, released, isPartial, warnings }
}
