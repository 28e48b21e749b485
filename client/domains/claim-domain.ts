// Binds a domain of the public DNS to a site, and releases it.
//
// A claim is a transaction. It takes effect when the domain is delegated to the returned name servers. Edges are
// selected by a hash of the domain, so they are the same every time.

import { Fault, withoutFault } from '../../base/fault.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { confirmContracts } from '../../registry-contract/io/deployment/deploy-contracts.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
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
import { changeRefusal } from '../../registry-contract/names/change-refusal.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { holderOf, type Team } from '../../registry-contract/names/team.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { requireNotReserved } from '../publish/reserved-labels.ts'
import { listClaims, listEdges, withRegisteredEdges } from '../registry-from-edges.ts'
import { labelOf, type SignedRequest } from '../signed-request.ts'
import { surveyEdges } from '../team/survey-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { sendWithConsent } from '../wallet/cost-consent.ts'
import { requireForeign, silentServers } from './domain-lookup.ts'
import { finishedSteps } from './finished-steps.ts'
import { heldClaim, ownClaims } from './held-claim.ts'
import { requireNothingHidden } from './hidden-records.ts'
import { type HostRecord, hostRecords } from './host-records.ts'
import { keepZoneOf, requireMailMoved } from './keep-records.ts'
import { nameServersToEnter } from './name-servers.ts'
import { teamOf } from './open-zone.ts'
import { parentAmong, sessionOn } from './own-domains.ts'
import { type Outage, readOutage } from './release-outage.ts'
import { recordsOf } from './served-records.ts'
import { addedSubdomainsOf } from './subdomains.ts'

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
  /** Whether the domain got another site, and its registrar has name servers of the edges already. */
  readonly wasDelegated: boolean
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
  const siteOwner = await ownerOfSite(chain, label)
  await confirmContracts(chain.rpc, addresses, ['DomainClaims'])
  const wallet = await chain.openWallet()
  const planned = await planClaim(chain, wallet, request, domain, label)
  const finished =
    planned.before && planned.call && (await finishedSteps(chain, request.network, planned.before, label))
  const receipt =
    planned.call && (await sendWithConsent(request, wallet, `claim ${domain} for ${label}`, planned.call))
  // An existing claim keeps its rules: it ends with its TXT record or delegation, and may show every site of the team.
  const isToAdd = planned.before === undefined && !request.cname
  const isAdded = isToAdd ? await addToTeam(chain, wallet, request, domain) : planned.before?.isAdded
  const claim: ClaimEntry = { ...planned.claim, ...(isAdded && { isAdded }) }
  if (finished?.warning !== undefined) request.onWarning?.(finished.warning)
  const [edges, claims] = await Promise.all([listEdges(chain), listClaims(chain, domain)])
  const servers = await nameServersToEnter(chain, claim, edges)
  return {
    claim,
    site: label,
    siteOwner,
    servers,
    wasDelegated: finished?.isDelegated ?? false,
    silent: request.cname ? [] : await silentServers(domain, servers, edges),
    records: request.cname ? hostRecords(claim, `${label}.${addresses.suffix}`, servers) : undefined,
    isContested: claims.some(other => other.claim.owner !== claim.owner),
    transaction: receipt?.transaction,
  }
}

/** Fault input/invalid if the name has none. */
async function ownerOfSite(chain: OpenChain, label: string): Promise<string> {
  const { owner, expiresAt } = await readName(chain.reader, chain.addresses, label)
  if (expiresAt > (await chain.reader.now()) * 1000) return owner
  throw new Fault('input/invalid', `${label} has no owner now, so no domain can show it.`, {
    hint: `Register it first: inxt name register ${label}`,
  })
}

interface PlannedClaim {
  readonly claim: ClaimEntry
  readonly before: ClaimEntry | undefined
  /** Undefined if nothing has to change. */
  readonly call: Call | undefined
}

/** Chooses the claimant, and makes the domain keep its zone file. Faults as `claimDomain`. */
export async function planClaim(
  chain: OpenChain,
  wallet: Wallet,
  request: Pick<ClaimRequest, 'network' | 'owner'>,
  domain: string,
  label: string,
): Promise<PlannedClaim> {
  const { addresses } = chain
  const owner = await ownerOfSite(chain, label)
  const roster = addresses.builtIn ? undefined : (await teamOf(chain, owner)).rosterOf(owner)
  if (request.owner !== undefined && roster === undefined)
    throw new Fault(
      'input/invalid',
      `--owner is for sites of a team on an open network, and ${label} is not one.`,
    )
  const chosen = request.owner && { team: owner, wallet: wallet.address }[request.owner]
  const existing = await ownClaim(chain, domain, wallet.address, chosen)
  const isByTeam = (roster?.member(wallet.address) ?? roster?.key(wallet.address)) !== undefined
  const claimant = chosen ?? existing?.claim.owner ?? (isByTeam ? owner : wallet.address)
  const claim = claimOf(addresses, domain, claimant, label)
  const before = existing?.claim
  if (before?.site === claim.site) return { claim, before, call: undefined }
  if (existing !== undefined) await keepZoneOf(existing, chain, wallet, request.network)
  const call = existing?.isInherited
    ? inheritedClaimCall(addresses, claim, claim.site)
    : callOf(chain, claimant, wallet, claimCall(addresses, claim))
  return { claim, before, call }
}

/** Lets a private network's domain work without a token, if rights and releases allow. Returns whether it did. */
async function addToTeam(chain: OpenChain, wallet: Wallet, request: SignedRequest, domain: string) {
  const team = wallet.print === undefined ? await readTeam(chain.rpc, chain.addresses) : undefined
  const change = { kind: 'domainsAdded' as const, domains: [domain] }
  if (team === undefined || changeRefusal(team, wallet.address, wallet.address, change, Date.now()))
    return false
  const { missing, silentEdges } = await surveyEdges(chain, 'added-domains')
  if (missing !== undefined || silentEdges.length > 0) return false
  if (!(await isFreeInParent(chain, request, team, domain))) return false
  await wallet.send(teamCall(change))
  return true
}

/** Edges answer for an added domain at once, and no longer with what a zone above it has there. */
async function isFreeInParent(chain: OpenChain, request: SignedRequest, team: Team, domain: string) {
  const claims = new Map(team.claims().map(claim => [claim.name, claim]))
  const claim = claims.get(parentAmong(domain, claims) ?? '')
  if (claim === undefined) return true
  try {
    const network = await withRegisteredEdges(request.network)
    const session = await sessionOn(chain, { network }, { claim, label: team.labelOf(claim.site) })
    const { sets } = await recordsOf(session)
    const warnings = requireNothingHidden({ domain: claim.name, sets }, { domain, sets: [] })
    for (const text of warnings) request.onWarning?.(text)
    return true
  } catch (error) {
    return withoutFault(error) ?? false
  }
}

export interface ReleaseRequest extends SignedRequest {
  readonly domain: string
  /** Release the domain even if its mail depends on the edges, or no edge can determine that. */
  readonly dropMx?: boolean | undefined
  /** Release the domain even if it contains the name servers of all domains. */
  readonly force?: boolean | undefined
  /** Called before a release that takes the domain offline. It can stop the release by throwing. */
  readonly onOutage?: ((outage: Outage) => Promise<void>) | undefined
}

export interface DomainRelease {
  readonly domain: string
  readonly payer: string
  /** Undefined if there was no claim. */
  readonly transaction: string | undefined
  readonly isOfTeam: boolean
}

/** Withdraws the claim to a domain. Faults: input/invalid, dns/drops-mail, access/denied, net/*, wallet/*, chain/*. */
export async function releaseDomain(request: ReleaseRequest): Promise<DomainRelease> {
  const domain = requireDomain(request.domain)
  await using chain = await openChainOf(request, request.network.edges)
  await confirmContracts(chain.rpc, chain.addresses, ['DomainClaims'])
  const wallet = await chain.openWallet()
  const existing = await ownClaim(chain, domain, wallet.address)
  if (existing === undefined)
    return { domain, payer: wallet.address, transaction: undefined, isOfTeam: false }
  const outage = await readOutage(existing, request.network, request.force)
  if (!request.dropMx) await requireMailMoved(existing, chain, request.network)
  if (outage !== undefined) await request.onOutage?.(outage)
  const call = existing.isInherited
    ? inheritedClaimCall(chain.addresses, existing.claim)
    : releaseCallOf(chain, wallet, existing.claim)
  const subdomains = await addedSubdomainsOf(chain, domain)
  const { transaction } = await sendWithConsent(request, wallet, `release ${domain}`, call)
  // The records belong to the claim of one member, and another member's claim begins with an empty zone.
  const { owner } = existing.claim
  const isOfOther = chain.addresses.builtIn !== undefined && owner !== wallet.address
  const undoer = isOfOther ? `the member who added it (${owner}) must run` : 'run'
  if (outage !== undefined)
    request.onWarning?.(
      `The domain was still delegated to the edges, so this is offline now: ${outage.what}. ` +
        `To undo the release, ${undoer} \`${outage.undo}\`.`,
    )
  if (subdomains.length > 0)
    request.onWarning?.(
      `These subdomains stay at the edges, and need NS records at the next provider of ${domain}, ` +
        `or a release of their own: ${subdomains.join(', ')}`,
    )
  return { domain, payer: wallet.address, transaction, isOfTeam: existing.isOfTeam }
}

/** The contract does not know a domain without a site. */
export function releaseCallOf(chain: OpenChain, wallet: Wallet, { name, owner, site }: ClaimEntry): Call {
  if (site === noSite) return teamCall({ kind: 'domainsRemoved', domains: [name] })
  return callOf(chain, owner, wallet, releaseCall(chain.addresses, name))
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
