// The form of add-domains.ts for a domain that shows a site. Its SITE records are implied by the claim.

import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { countedEdges, listClaims } from '../edges/registry-from-edges.ts'
import { labelOf } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { requireNotReserved } from '../publish/reserved-labels.ts'
import { requireTrust } from '../trust/require-trust.ts'
import type { ClaimRequest } from './add-request.ts'
import { Addition } from './add-zones.ts'
import { ownClaim, ownerOfSite } from './claim-calls.ts'
import { requireForeign, silentServers } from './domain-lookup.ts'
import { finishedSteps } from './finished-steps.ts'
import { type HostRecord, hostRecords } from './host-records.ts'
import { nameServersToEnter } from './name-servers.ts'

export type { ClaimRequest }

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
  await requireTrust(chain, request, label)
  const planned = await new Addition(chain, request).claim({ ...request, domain, site: label })
  const { before, call, released, transaction } = planned
  const [edges, claims] = await Promise.all([countedEdges(chain), listClaims(chain, domain)])
  // The sequencer of a team chooses the owner, and with it the token.
  const made = addresses.builtIn && (await ownClaim(chain, domain, (await chain.usedWallet()).address))?.claim
  const claim = made?.site === planned.claim.site ? made : planned.claim
  const earlier = before ?? released?.claim
  const finished = earlier && call && (await finishedSteps(chain, request.network, earlier, label))
  if (released?.sets?.length) request.onWarning?.(`${domain} has the records that it had before its release.`)
  if (finished?.warning !== undefined) request.onWarning?.(finished.warning)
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
    transaction,
  }
}
