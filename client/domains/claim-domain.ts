// Binds a domain of the public DNS to a site, and releases it.
//
// A claim is a transaction. It takes effect when the domain is delegated to the returned name servers. Edges are
// selected by a hash of the domain, so they are the same every time.

import { Fault } from '../../base/fault.ts'
import { confirmContracts } from '../../registry-contract/io/deployment/deploy-contracts.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import {
  claimCall,
  claimOf,
  inheritedClaimCall,
  releaseCall,
  requireDomain,
} from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { callAsTeam } from '../../registry-contract/io/wallet/team-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { requireNotReserved } from '../publish/reserved-labels.ts'
import { listClaims, listEdges } from '../registry-from-edges.ts'
import { labelOf, type SignedRequest } from '../signed-request.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { sendWithConsent } from '../wallet/cost-consent.ts'
import { requireForeign, silentServers } from './domain-lookup.ts'
import { heldClaim, ownClaims } from './held-claim.ts'
import { type HostRecord, hostRecords } from './host-records.ts'
import { keepZoneOf, requireMailMoved } from './keep-records.ts'
import { nameServersToEnter } from './name-servers.ts'
import { teamOf } from './open-zone.ts'

export interface ClaimRequest extends SignedRequest {
  readonly domain: string
  readonly site: string
  /** Connect a single host through `records` at the current provider, without changing name servers. */
  readonly cname?: boolean | undefined
  /** Who claims for a site of a team on an open network. The default is the team for its members. */
  readonly owner?: 'team' | 'wallet' | undefined
}

export interface DomainClaim {
  readonly claim: ClaimEntry
  readonly site: string
  readonly siteOwner: string
  /** Name servers to enter at the registrar. */
  readonly servers: readonly NameServer[]
  /** Addresses of name servers that do not answer this machine. */
  readonly silent: readonly string[]
  /** With `cname`, the records to add at the provider. */
  readonly records: readonly HostRecord[] | undefined
  /** Whether somebody else also claims the domain. */
  readonly isContested: boolean
  /** Undefined if nothing had to change. */
  readonly transaction: string | undefined
}

/** Connects a domain to a site. Faults: input/invalid, name/*, access/denied, wallet/*, chain/*. */
export async function claimDomain(request: ClaimRequest): Promise<DomainClaim> {
  const domain = requireDomain(request.domain)
  const label = await labelOf(request.site)
  requireNotReserved(label)
  await using chain = await openChainOf(request, request.network.edges)
  const { addresses } = chain
  requireForeign(domain, addresses.suffix)
  const { owner, expiresAt } = await readName(chain.reader, addresses, label)
  if (expiresAt <= (await chain.reader.now()) * 1000) {
    throw new Fault('input/invalid', `${label} has no owner now, so no domain can show it.`, {
      hint: `Register it first: inxt name register ${label}`,
    })
  }
  let claimant: string | undefined
  const { transaction } = await spend(chain, request, `claim ${domain} for ${label}`, async wallet => {
    const roster = addresses.builtIn ? undefined : (await teamOf(chain, owner)).rosterOf(owner)
    if (request.owner !== undefined && roster === undefined)
      throw new Fault(
        'input/invalid',
        `--owner is for sites of a team on an open network, and ${label} is not one.`,
      )
    const chosen = request.owner && { team: owner, wallet: wallet.address }[request.owner]
    const existing = await ownClaim(chain, domain, wallet.address, chosen)
    const isByTeam = (roster?.member(wallet.address) ?? roster?.key(wallet.address)) !== undefined
    claimant = chosen ?? existing?.claim.owner ?? (isByTeam ? owner : wallet.address)
    const claim = claimOf(addresses, domain, claimant, label)
    if (existing?.claim.site === claim.site) return undefined
    if (existing !== undefined) await keepZoneOf(existing, chain, wallet, request.network)
    return existing?.isInherited
      ? inheritedClaimCall(addresses, claim, claim.site)
      : callOf(chain, claimant, wallet, claimCall(addresses, claim))
  })
  const claim = claimOf(addresses, domain, claimant!, label)
  const [edges, claims] = await Promise.all([listEdges(chain), listClaims(chain, domain)])
  const servers = await nameServersToEnter(chain, claim, edges)
  return {
    claim,
    site: label,
    siteOwner: owner,
    servers,
    silent: request.cname ? [] : await silentServers(domain, servers, edges),
    records: request.cname ? hostRecords(claim, `${label}.${addresses.suffix}`, servers) : undefined,
    isContested: claims.some(other => other.claim.owner !== claim.owner),
    transaction,
  }
}

export interface ReleaseRequest extends SignedRequest {
  readonly domain: string
  /** Release the domain even if its mail depends on the edges, or no edge can determine that. */
  readonly dropMx?: boolean | undefined
}

export interface DomainRelease {
  readonly domain: string
  readonly payer: string
  /** Undefined if there was no claim. */
  readonly transaction: string | undefined
  readonly isOfTeam: boolean
}

/** Withdraws the claim to a domain. Faults: dns/drops-mail, access/denied, net/*, wallet/*, chain/*. */
export async function releaseDomain(request: ReleaseRequest): Promise<DomainRelease> {
  const domain = requireDomain(request.domain)
  await using chain = await openChainOf(request, request.network.edges)
  const { addresses } = chain
  let isOfTeam = false
  const spent = await spend(chain, request, `release ${domain}`, async wallet => {
    const existing = await ownClaim(chain, domain, wallet.address)
    isOfTeam = existing?.isOfTeam ?? false
    if (existing === undefined) return undefined
    if (!request.dropMx) await requireMailMoved(existing, chain, request.network)
    return existing.isInherited
      ? inheritedClaimCall(addresses, existing.claim)
      : callOf(chain, existing.claim.owner, wallet, releaseCall(addresses, domain))
  })
  return { domain, ...spent, isOfTeam }
}

/** On an open network, the account of a team makes its claims. A sequencer finds the claimant by itself. */
function callOf({ addresses }: OpenChain, claimant: string, wallet: Wallet, call: Call): Call {
  return addresses.builtIn || claimant === wallet.address ? call : callAsTeam(claimant, call)
}

/** Fault access/denied if the account made a claim that another one has inherited. */
async function ownClaim(chain: OpenChain, domain: string, account: string, claimant?: string) {
  const claims = (await listClaims(chain, domain)).filter(
    ({ claim }) => claim.owner === (claimant ?? claim.owner),
  )
  const own = await ownClaims(chain, claims, account)
  // The sequencer makes the same choice.
  const first = own.find(({ claim }) => claim.owner === account) ?? own[0]
  if (
    first !== undefined &&
    (await teamOf(chain, first.claim.owner)).rosterOf(first.claim.owner) !== undefined
  )
    return { ...first, isOfTeam: true, isInherited: false }
  const held = await heldClaim(chain, own, account, chain.edges)
  if (held !== undefined) return { ...held, isOfTeam: false, isInherited: held.claim.holders !== undefined }
  const passed = claims.find(({ claim }) => claim.owner === account)
  if (passed === undefined) return undefined
  throw new Fault('access/denied', `${holderOf(passed.claim)} has inherited your claim to ${domain}`, {
    hint: 'Only that member can move or release it.',
  })
}

/** Asks for consent to the cost, and sends the transaction. `callFor` returns undefined if nothing must change. */
async function spend(
  chain: OpenChain,
  request: SignedRequest,
  what: string,
  callFor: (wallet: Wallet) => Promise<Call | undefined>,
): Promise<Pick<DomainRelease, 'payer' | 'transaction'>> {
  await confirmContracts(chain.rpc, chain.addresses, ['DomainClaims'])
  const wallet = await chain.openWallet()
  const call = await callFor(wallet)
  const receipt = call && (await sendWithConsent(request, wallet, what, call))
  return { payer: wallet.address, transaction: receipt?.transaction }
}
