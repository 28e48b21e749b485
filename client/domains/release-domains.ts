// Withdraws the claims to domains. The edges keep their zones, so that add-domains.ts can undo it.

import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { isWithinDomain } from '../../base/text/within-domain.ts'
import { confirmContracts } from '../../registry-contract/io/deployment/confirm-contracts.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { sendWithConsent } from '../wallet/cost-consent.ts'
import { ownClaim, releaseCallOf } from './claim-calls.ts'
import { requireMailMoved } from './keep-records.ts'
import { domainsAtOnce, ownDomains } from './own-domains.ts'
import { type Outage, readOutage } from './release-outage.ts'
import { addedSubdomainsOf } from './subdomains.ts'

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

export interface ReleaseAllRequest extends Omit<ReleaseRequest, 'domain' | 'onOutage'> {
  /** Called before the first release, with those domains that go offline. It can stop all of them by throwing. */
  readonly onPlan?: ((domains: readonly string[], offline: readonly string[]) => Promise<void>) | undefined
}

/** Withdraws the claim to a domain. Faults: input/invalid, dns/drops-mail, access/denied, net/*, wallet/*, chain/*. */
export async function releaseDomain(request: ReleaseRequest): Promise<DomainRelease> {
  const domain = requireDomain(request.domain)
  await using chain = await openChainOf(request, request.network.edges)
  await confirmContracts(chain.rpc, chain.addresses, ['DomainClaims'])
  const wallet = await chain.openWallet()
  const planned = await planRelease(chain, wallet, request, domain)
  if (planned === undefined) return { domain, payer: wallet.address, transaction: undefined, isOfTeam: false }
  const { outage } = planned
  if (outage !== undefined) await request.onOutage?.(outage)
  const subdomains = await addedSubdomainsOf(chain, domain)
  const release = await planned.send()
  if (outage !== undefined)
    request.onWarning?.(
      `The domain was still delegated to the edges, so this is offline now: ${outage.what}. ` +
        `To undo the release, run \`${outage.undo}\`.`,
    )
  if (subdomains.length > 0)
    request.onWarning?.(
      `These subdomains stay at the edges, and need NS records at the next provider of ${domain}, ` +
        `or a release of their own: ${subdomains.join(', ')}`,
    )
  return release
}

/** Releases every domain that the signer may change, or none if one of them is refused. Faults as `releaseDomain`. */
export async function releaseAllDomains(request: ReleaseAllRequest): Promise<DomainRelease[]> {
  await using chain = await openChainOf(request, request.network.edges)
  await confirmContracts(chain.rpc, chain.addresses, ['DomainClaims'])
  const wallet = await chain.openWallet()
  const own = (await ownDomains(chain, wallet.address)).filter(({ mayChange }) => mayChange)
  // Subdomains go first. The domain of the suffix goes last, because the command may reach the edges by name.
  const rankOf = (name: string): number => (isWithinDomain(chain.addresses.suffix, name) ? 0 : name.length)
  const domains = own.map(({ claim }) => claim.name).sort((a, b) => rankOf(b) - rankOf(a))
  const plans = await mapConcurrently(domains, domainsAtOnce, domain =>
    planRelease(chain, wallet, request, domain),
  )
  const offline = domains.filter((_, i) => plans[i]?.outage !== undefined).sort()
  if (domains.length > 0) await request.onPlan?.(domains.toSorted(), offline)
  const releases: DomainRelease[] = []
  for (const planned of plans) if (planned !== undefined) releases.push(await planned.send())
  if (offline.length > 0)
    request.onWarning?.(
      `These domains were still delegated to the edges, and are offline now: ${offline.join(', ')}`,
    )
  return releases
}

/** Returns undefined if the wallet has no claim. */
async function planRelease(
  chain: OpenChain,
  wallet: Wallet,
  request: Omit<ReleaseRequest, 'domain'>,
  domain: string,
) {
  const existing = await ownClaim(chain, domain, wallet.address)
  if (existing === undefined) return undefined
  const outage = await readOutage(existing, request.network, request.force)
  if (!request.dropMx) await requireMailMoved(existing, chain, request.network)
  const call = releaseCallOf(chain, wallet, existing.claim)
  const send = async (): Promise<DomainRelease> => {
    const { transaction } = await sendWithConsent(request, wallet, `release ${domain}`, call)
    return { domain, payer: wallet.address, transaction, isOfTeam: existing.isOfTeam }
  }
  return { outage, send }
}
