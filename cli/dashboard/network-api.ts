// Answers of the dashboard about edges, sites and domains, which need no sign-in.

import { edgeApi, type WhyResponse } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { NetworkOverview } from '../../client/dashboard/edge-summaries.ts'
import {
  type DomainOverview,
  networkOverview,
  type SiteOverview,
} from '../../client/dashboard/network-overview.ts'
import { listPreviews } from '../../client/io/preview-list.ts'
import type { Network } from '../../client/network-profile.ts'
import { type OwnSite, ownSites } from '../../client/own-sites.ts'
import { siteHistory } from '../../client/publish/version-history.ts'
import { liveEdges } from '../../client/status.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { nameServersOf } from '../../registry-contract/names/name-servers.ts'
import { resultText } from '../../resolver/delegation/explain-domain-problem.ts'
import { domainState, requireRoots } from '../commands/domain/domain-lookup.ts'
import { requireAddress } from '../commands/wallet/parse-address.ts'
import { type NetworkOptions, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'

const versionsMax = 20
/** Several pages share one question to the edges. */
const keptMs = 1000

export class NetworkAnswers {
  readonly #findNetwork: () => Promise<Network>
  readonly #options: NetworkOptions
  #asked: { readonly at: number; readonly overview: Promise<NetworkOverview> } | undefined

  constructor(findNetwork: () => Promise<Network>, options: NetworkOptions) {
    this.#findNetwork = findNetwork
    this.#options = options
  }

  edges(now: number): Promise<NetworkOverview> {
    if (this.#asked === undefined || now - this.#asked.at > keptMs)
      this.#asked = { at: now, overview: this.#findNetwork().then(networkOverview) }
    return this.#asked.overview
  }

  async why(parameters: URLSearchParams): Promise<WhyResponse> {
    const [edge] = await liveEdges(await this.#findNetwork())
    return callEdge(edge!, edgeApi.why, { query: Object.fromEntries(parameters) })
  }

  async site(typed: string): Promise<SiteOverview> {
    const network = await this.#findNetwork()
    const name = await siteLabel(typed)
    await using chain = await openChainFor(this.#options)
    const versions = await siteHistory(chain, name, versionsMax)
    const previews = (await listPreviews())
      .filter(one => one.name === name && one.suffix === network.suffix)
      .map(({ cid, publishedAt }) => ({ cid, publishedAt }))
      .filter(({ cid }) => versions.every(version => version.cid !== cid))
    const live = versions[0]?.cid
    if (!live) return { name, versions, previews, holders: [] }
    const [edge] = await liveEdges(network)
    const { holders } = await callEdge(edge!, edgeApi.holders, { params: { cid: live } })
    return { name, versions, previews, holders: holders.map(({ address }) => address) }
  }

  async sitesOf(owner: string): Promise<OwnSite[]> {
    const account = requireAddress(owner, 'an address')
    await using chain = await openChainFor(this.#options)
    return await ownSites(chain, account)
  }

  /** Says what is missing before a domain shows the site of this account. */
  async domain(typed: string, owner: string): Promise<DomainOverview> {
    const domain = requireDomain(typed)
    const account = requireAddress(owner, 'an address')
    await using chain = await openChainFor(this.#options)
    const { claims, edges, result } = await domainState(chain, domain, requireRoots(undefined))
    const own = claims.find(({ claim }) => claim.owner === account)
    const isServed = result.kind === 'served' && result.claim.owner === account
    return {
      domain,
      isServed,
      state: resultText(result),
      nameServers: own === undefined || isServed ? [] : nameServersOf(own.claim, edges),
    }
  }
}
