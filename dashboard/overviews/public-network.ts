// Reads a network for a page that has no server of its own: the dashboard as a site of the network.
//
// Every page may request public data from edges. The rest comes from an endpoint of the chain.

import { edgeApi, type RegisteredEdge, type WhyResponse } from '../../base/api/edge.ts'
import { type JsonRoute, readResponse } from '../../base/api/response.ts'
import { type ResponseOf, type Target, targetOf } from '../../base/api/route.ts'
import { withoutFault } from '../../base/fault.ts'
import { PaymentOverviews, type PaymentSources } from '../../features/payments/overviews/payment-overviews.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { BillCount } from '../../registry-contract/payments/io/count-bills.ts'
import { billsIn, PaymentContracts } from '../../registry-contract/payments/io/read-payments.ts'
import { parseLogs } from '../../registry-contract/sync/parse-answers.ts'
import { type NetworkOverview, summarizeEdges } from './edge-summaries.ts'

export interface PageResponse {
  readonly status: number
  readonly text: string
}

export interface PublicSources {
  readonly suffix: string
  readonly addresses: Addresses
  /** Sends a GET request to any edge that answers. */
  readonly askAny: (target: string) => Promise<PageResponse>
  /** Undefined if this page cannot reach other edges. */
  readonly askEdge?: ((edge: RegisteredEdge, target: string) => Promise<PageResponse>) | undefined
  readonly rpc: PaymentSources['rpc']
}

const logsMax = 100_000

export class PublicNetwork {
  readonly payments: PaymentOverviews
  readonly #sources: PublicSources

  constructor(sources: PublicSources) {
    this.#sources = sources
    const { rpc, addresses } = sources
    this.payments = new PaymentOverviews({
      rpc,
      addresses,
      registeredEdges: () => this.#registered(),
      async bills(wanted, onMissing) {
        const { payer, since = 0 } = wanted
        const contracts = new PaymentContracts(sources)
        const count = new BillCount(rpc, contracts, Math.max(since, await contracts.billedSince()))
        await count.expect(payer === undefined ? [] : [payer])
        const oldestBlock = addresses.contracts.PaymentAccounts!.blockNumber
        const range = { fromBlock: `0x${oldestBlock.toString(16)}`, toBlock: 'latest' }
        const logsOf = async (filter: object) =>
          parseLogs(
            (await rpc.call('eth_getLogs', [{ ...filter, ...range }]).catch(withoutFault)) ?? [],
            logsMax,
          )
        const [events, bills] = await Promise.all([
          logsOf(contracts.accountFilter(payer)),
          logsOf(contracts.billFilter(payer)),
        ])
        // A page cannot list all accounts. An endpoint that omits old events also lacks those of the constructor.
        const hasAll = payer !== undefined || events[0]?.blockNumber === oldestBlock
        if (!hasAll || !(await count.isComplete({ events, bills, oldestBlock })))
          onMissing('Bills may be missing, because the Ethereum endpoint does not list all events.')
        return billsIn(bills, wanted)
      },
    })
  }

  async edges(): Promise<NetworkOverview> {
    const { suffix, addresses, askEdge } = this.#sources
    const [status, registered] = await Promise.all([this.#ask(edgeApi.status, {}), this.#registered()])
    const reports = await Promise.all(
      registered.map(async (edge, i) => {
        const { httpPort, httpsPort } = edge
        const own = edge.addresses[0] === status.address ? status : undefined
        const answer =
          own ??
          (await askEdge?.(edge, edgeApi.status.path)
            .then(({ status, text }) => readResponse(edgeApi.status, 'the edge', status, text))
            .catch(() => undefined))
        return { edge: { number: i + 1, address: edge.addresses[0]!, httpPort, httpsPort }, status: answer }
      }),
    )
    const overview = summarizeEdges(suffix, reports, addresses.builtIn !== undefined)
    if (askEdge !== undefined) return overview
    return {
      ...overview,
      edges: overview.edges.map(edge => ({ ...edge, isUnread: edge.report === undefined })),
    }
  }

  why(query: URLSearchParams): Promise<WhyResponse> {
    return this.#ask(edgeApi.why, { query: Object.fromEntries(query) })
  }

  async #ask<R extends JsonRoute>(route: R, target: Target<R>): Promise<ResponseOf<R>> {
    const { status, text } = await this.#sources.askAny(targetOf(route, target))
    return readResponse(route, 'the edge', status, text)
  }

  async #registered(): Promise<readonly RegisteredEdge[]> {
    const { edges } = await this.#ask(edgeApi.edges, {})
    return edges
      .filter(({ addresses }) => addresses.length > 0)
      .sort((a, b) => a.addresses[0]!.localeCompare(b.addresses[0]!, 'en', { numeric: true }))
  }
}
