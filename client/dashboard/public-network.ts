// Reads a network for a page that has no server of its own: the dashboard as a site of the network.
//
// Every page may request public data from edges. The rest comes from an endpoint of the chain. Signatures of reports
// are not checked here: `inxt earnings verify` does that.

import {
  type EdgeStatus,
  type EdgesResponse,
  edgesPath,
  type RegisteredEdge,
  statusPath,
  type UsageReportsResponse,
  usageReportsPath,
  type WhyResponse,
  whyPath,
} from '../../base/api/edge.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { readPaymentsTo } from '../../registry-contract/payments/io/read-payments.ts'
import type { UsageReport } from '../../registry-contract/payments/usage-report.ts'
import { type NetworkOverview, summarizeEdges } from './edge-summaries.ts'
import { PaymentOverviews, type PaymentSources } from './payment-overviews.ts'

export interface PublicSources {
  readonly suffix: string
  readonly addresses: Addresses
  /** GET from an edge: any one that answers, or a certain one if this page can reach it. */
  readonly askAny: <Answer>(path: string) => Promise<Answer>
  readonly askEdge?: (<Answer>(edge: RegisteredEdge, path: string) => Promise<Answer>) | undefined
  readonly rpc: PaymentSources['rpc']
}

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
      reports: (from, until) => this.#reports(from, until),
      paymentsTo: entry =>
        readPaymentsTo(rpc, addresses.contracts.EdgePayments!.address, entry, addresses.deployedAtBlock),
    })
  }

  async edges(): Promise<NetworkOverview> {
    const { suffix, askAny, askEdge } = this.#sources
    const [status, registered] = await Promise.all([askAny<EdgeStatus>(statusPath), this.#registered()])
    const reports = await Promise.all(
      registered.map(async (edge, i) => {
        const { httpPort, httpsPort } = edge
        const own = edge.addresses[0] === status.address ? status : undefined
        const answer = own ?? (await askEdge?.<EdgeStatus>(edge, statusPath).catch(() => undefined))
        return { edge: { number: i + 1, address: edge.addresses[0]!, httpPort, httpsPort }, status: answer }
      }),
    )
    const overview = summarizeEdges(suffix, reports)
    if (askEdge !== undefined) return overview
    return { suffix, edges: overview.edges.map(edge => ({ ...edge, isUnread: edge.report === undefined })) }
  }

  why(query: string): Promise<WhyResponse> {
    return this.#sources.askAny<WhyResponse>(`${whyPath}?${query}`)
  }

  async #registered(): Promise<readonly RegisteredEdge[]> {
    const { edges } = await this.#sources.askAny<EdgesResponse>(edgesPath)
    return edges
      .filter(({ addresses }) => addresses.length > 0)
      .sort((a, b) => a.addresses[0]!.localeCompare(b.addresses[0]!, 'en', { numeric: true }))
  }

  async #reports(from: number, until: number): Promise<Map<number, UsageReport[]>> {
    const all: UsageReport[] = []
    for (let next: number | null = from; next !== null; ) {
      const path: string = `${usageReportsPath}?from=${next}&until=${until}`
      const answer: UsageReportsResponse = await this.#sources.askAny(path)
      all.push(...(answer.reports as UsageReport[]))
      next = answer.next !== null && answer.next > next ? answer.next : null
    }
    return Map.groupBy(all, ({ start }) => start)
  }
}
