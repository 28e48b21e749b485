// Reads a network for a page that has no server of its own: the dashboard as a site of the network.
//
// Every page may request public data from edges. The rest comes from an endpoint of the chain.

import { edgeApi, type RegisteredEdge, type WhyResponse } from '../../base/api/edge.ts'
import { type JsonRoute, readResponse } from '../../base/api/response.ts'
import { type ResponseOf, type Target, targetOf } from '../../base/api/route.ts'
import * as features from '../../features/public-reads.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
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
  readonly rpc: { call(method: string, params: readonly unknown[]): Promise<unknown> }
}

type Read = (query: URLSearchParams, nowS: number) => Promise<unknown>

interface PublicPart {
  reads(
    chain: PublicSources & { registeredEdges(): Promise<readonly RegisteredEdge[]> },
  ): Record<string, Read>
}

export class PublicNetwork {
  /** The answers of features, by their path. */
  readonly reads: ReadonlyMap<string, Read>
  readonly #sources: PublicSources

  constructor(sources: PublicSources) {
    this.#sources = sources
    const chain = { ...sources, registeredEdges: () => this.#registered() }
    this.reads = new Map(
      Object.values<PublicPart>(features).flatMap(part => Object.entries(part.reads(chain))),
    )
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
