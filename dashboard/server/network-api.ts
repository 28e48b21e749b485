// Answers of the dashboard about edges, sites and domains. Only previews depend on the visitor.

import { edgeApi, type WhyResponse } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { currentReader } from '../../base/io/key-proofs.ts'
import { claimantNames } from '../../client/domains/claimant-names.ts'
import {
  answersFor,
  domainState,
  otherServersOf,
  requireRoots,
  securityAt,
} from '../../client/domains/domain-lookup.ts'
import { ownClaims } from '../../client/domains/held-claim.ts'
import { hostRecords } from '../../client/domains/host-records.ts'
import { nameServersToEnter } from '../../client/domains/name-servers.ts'
import { liveEdges } from '../../client/edges/status.ts'
import type { OwnSite } from '../../client/names/own-sites.ts'
import type { Network } from '../../client/network/network-profile.ts'
import { siteLabel } from '../../client/project/read-project.ts'
import {
  keepsPrivate,
  linkEarlierVersions,
  linkPreviews,
  seesVersions,
} from '../../client/publish/preview-links.ts'
import { browserUrl, siteUrls } from '../../client/publish/site-urls.ts'
import { describeVersions } from '../../client/publish/version-history.ts'
import { withSizes } from '../../client/publish/version-sizes.ts'
import type { OpenWallet } from '../../client/wallet/chain-access.ts'
import { openNetworkChain } from '../../client/wallet/network-chain.ts'
import { requireAddress } from '../../client/wallet/parse-address.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { resultText, securityText } from '../../resolver/delegation/explain-domain-problem.ts'
import { publicStatus } from '../../services/monitoring/public-status.ts'
import type { NetworkOverview } from '../overviews/edge-summaries.ts'
import {
  type DomainOverview,
  type ListedSite,
  networkOverview,
  type SiteOverview,
} from '../overviews/network-overview.ts'
import { AccountSites, publicationTimes, type SitePage } from '../overviews/site-pages.ts'
import type { DashboardOptions } from './dashboard-options.ts'

const versionsMax = 20
const namesMax = 50
const pageSize = 12
/** Cache lifetime, so that several pages share one query to the edges. */
const keptMs = 1000

export class NetworkAnswers {
  readonly #findNetwork: () => Promise<Network>
  readonly #options: DashboardOptions
  /** By the account whose view they show. */
  readonly #asked = new Map<string | undefined, { at: number; overview: Promise<NetworkOverview> }>()

  constructor(findNetwork: () => Promise<Network>, options: DashboardOptions) {
    this.#findNetwork = findNetwork
    this.#options = options
  }

  edges(now: number): Promise<NetworkOverview> {
    // An edge reveals the names and paths behind its problems for its local secret, which this process may have.
    const shown = this.#options.isTeamAddress ? publicStatus : undefined
    for (const [reader, { at }] of this.#asked) if (now - at > keptMs) this.#asked.delete(reader)
    const reader = currentReader()
    const asked = this.#asked.getOrInsertComputed(reader, () => ({
      at: now,
      overview: this.#findNetwork().then(network => networkOverview(network, shown)),
    }))
    return asked.overview
  }

  async why(query: { readonly name?: string; readonly client?: string }): Promise<WhyResponse> {
    const [edge] = await liveEdges(await this.#findNetwork())
    return callEdge(edge!, edgeApi.why, { query })
  }

  /** `openWallet` signs for the visitor. The wallet of this machine may have more rights, so it is never used. */
  async site(typed: string, openWallet: OpenWallet): Promise<SiteOverview> {
    const network = await this.#findNetwork()
    const name = await siteLabel(typed)
    await using chain = await openNetworkChain(this.#options, openWallet)
    const edges = await liveEdges(network)
    const described = await describeVersions(chain, edges, name, versionsMax)
    const open = (url: string | null): string | null => (url && browserUrl([url], network)) ?? null
    const withLinks = await linkEarlierVersions(chain, name, described.versions)
    const versions = withLinks.map(version => ({ ...version, url: open(version.url) }))
    const isTeam = await keepsPrivate(chain)
    const hasLinks = isTeam && described.previews.length > 0 && (await seesVersions(chain, name))
    const linked = hasLinks ? await linkPreviews(chain, await chain.usedWallet(), edges, name) : []
    const previews = (isTeam ? linked : described.previews)
      .filter(({ cid, at }) => !versions.some((one, i) => one.cid === cid && (i === 0 || one.at >= at)))
      .map(one => ({ ...one, publishedAt: one.at, url: open(one.url), branchUrl: open(one.branchUrl) }))
    const live = versions[0]?.cid
    const { holders } = live
      ? await callEdge(edges[0]!, edgeApi.holders, { params: { cid: live } })
      : { holders: [] }
    return {
      name,
      versions: await withSizes(edges, versions, chain),
      previews: await withSizes(edges, previews, chain),
      holders: holders.map(({ address }) => address),
    }
  }

  async sitePage(
    owner: string,
    search: string,
    first: string,
    top: readonly string[],
  ): Promise<SitePage<ListedSite>> {
    const account = requireAddress(owner, 'an address')
    if (!/^\d{0,9}$/.test(first)) throw new Fault('input/invalid', 'first must be a whole number')
    await using chain = await openNetworkChain(this.#options)
    const page = await new AccountSites(chain, account).page(search, Number(first), pageSize, top)
    return { ...page, sites: await this.#withUrls(page.sites) }
  }

  /** Returns null unless the account has a right to the site. */
  async ownSite(owner: string, typed: string): Promise<ListedSite | null> {
    const account = requireAddress(owner, 'an address')
    const name = await siteLabel(typed)
    await using chain = await openNetworkChain(this.#options)
    const site = await new AccountSites(chain, account).site(name)
    return site === undefined ? null : (await this.#withUrls([site]))[0]!
  }

  async #withUrls<Site extends OwnSite>(sites: readonly Site[]): Promise<(Site & Pick<ListedSite, 'url'>)[]> {
    const network = await this.#findNetwork()
    return sites.map(site => ({
      ...site,
      url: browserUrl(siteUrls(`${site.name}.${network.suffix}`, network.edges), network) ?? null,
    }))
  }

  async publications(typed: readonly string[]): Promise<Record<string, number>> {
    if (typed.length > namesMax) throw new Fault('input/invalid', `name at most ${namesMax} sites`)
    const names = await Promise.all(typed.map(siteLabel))
    await using chain = await openNetworkChain(this.#options)
    return await publicationTimes(chain, names)
  }

  /** Says what is missing before a domain shows the site of this account. */
  async domain(typed: string, owner: string): Promise<DomainOverview> {
    const domain = requireDomain(typed)
    const account = requireAddress(owner, 'an address')
    await using chain = await openNetworkChain(this.#options)
    const { claims, edges, result } = await domainState(chain, domain, requireRoots(this.#options.roots))
    const held = await ownClaims(chain, claims, account)
    const isServed = result.kind === 'served' && held.some(({ claim }) => claim.owner === result.claim.owner)
    const own = held.find(({ claim }) => claim.owner === account) ?? held[0]
    const isMissing = own !== undefined && !isServed
    const nameServers = isMissing ? await nameServersToEnter(chain, own.claim, edges) : []
    const security = isServed ? await securityAt(edges, domain, result.delegation.ds) : undefined
    const isAdded = own?.claim.isAdded === true
    const siteHost = own?.label && `${own.label}.${chain.addresses.suffix}`
    return {
      domain,
      isServed,
      isAdded,
      otherServers: isServed ? await otherServersOf(edges, domain) : [],
      state: resultText(
        result,
        await claimantNames(
          chain,
          claims.map(({ claim }) => claim),
        ),
      ),
      nameServers,
      records: isMissing && siteHost ? hostRecords(own.claim, siteHost, nameServers) : [],
      // With several claims, the answer of an edge does not say whose it serves.
      isConfirmedByText: isMissing && !isAdded && claims.length === 1 && (await answersFor(edges, domain)),
      securityProblem: (security && securityText(security)) ?? null,
    }
  }
}
