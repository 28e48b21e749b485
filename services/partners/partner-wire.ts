// How an edge reaches the edges of another team. io/open-wire.ts has the sockets.

import type { CID } from 'multiformats/cid'
import { type JsonRoute, readResponse, reasonIn } from '../../base/api/response.ts'
import { type ResponseOf, type Target, targetOf } from '../../base/api/route.ts'
import { inTurn } from '../../base/concurrency/in-turn.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { InferInput, Schema } from '../../base/schema.ts'
import { type Block, blockBytesMax, verifiedBlock } from '../../content/dag/block.ts'
import type { Peer } from '../host.ts'
import { type PartnerEdge, partnerLimits } from './api.ts'
import type { PartnerKey } from './partner-key.ts'

export interface WireRequest {
  readonly method: 'GET' | 'POST' | 'DELETE'
  readonly target: string
  readonly json?: string | undefined
  /** Without it, the caller is anonymous. */
  readonly key?: PartnerKey | undefined
  readonly bytesMax: number
  readonly timeoutMs: number
}

export interface PageRequest {
  readonly host: string
  readonly path: string
  /** First and last byte. */
  readonly range: readonly [number, number] | undefined
}

export interface Page {
  readonly status: number
  /** Size of the whole file. */
  readonly sizeBytes: number | undefined
  readonly body: Uint8Array
}

/** The asynchronous methods throw Fault net/unreachable. */
export interface PartnerWire {
  /** Whether this edge may contact an address for a partner. */
  permits(address: string): boolean
  /** Sends nothing unless the edge proves its key. */
  request(edge: PartnerEdge, request: WireRequest): Promise<{ status: number; body: Uint8Array }>
  /** Requests a page as a visitor does. */
  visit(address: string, request: PageRequest): Promise<Page>
}

type Call<R extends JsonRoute> = Target<R> &
  Pick<WireRequest, 'key'> & {
    readonly body?: R extends { body: infer S extends Schema } ? InferInput<S> : undefined
    readonly timeoutMs?: number
  }

/** Throws the Fault that the edge sent, net/unreachable or edge/failed. */
export async function callPartner<R extends JsonRoute>(
  wire: PartnerWire,
  edge: PartnerEdge,
  route: R,
  call: Call<R>,
): Promise<ResponseOf<R>> {
  const { status, body } = await wire.request(edge, {
    method: route.method,
    target: targetOf(route, call),
    json: call.body === undefined ? undefined : JSON.stringify(call.body),
    key: call.key,
    bytesMax: route.responseBytesMax ?? 4096,
    timeoutMs: call.timeoutMs ?? 4000,
  })
  return readResponse(route, edge.address, status, Buffer.from(body).toString('utf8'))
}

/** Returns the first answer. Throws the Fault of one of the edges. */
export function askAny<T>(edges: readonly PartnerEdge[], ask: (edge: PartnerEdge) => Promise<T>): Promise<T> {
  const nobody = new Fault('net/unreachable', 'no edge of the partner is known')
  return inTurn(edges, ask, { isPassedOver: error => isFault(error), nobody })
}

/** Faults: content/missing, content/mismatch, net/unreachable. */
export function downloadBlock(
  wire: PartnerWire,
  edges: readonly PartnerEdge[],
  cid: CID,
  request: Pick<WireRequest, 'target' | 'key'>,
): Promise<Block> {
  return askAny(edges, async edge => {
    const limits = { bytesMax: blockBytesMax, timeoutMs: 60_000 }
    const { status, body } = await wire.request(edge, { method: 'GET', ...request, ...limits })
    if (status === 200) return verifiedBlock(cid, body)
    const why = reasonIn(Buffer.from(body).toString('utf8')) ?? `status ${status}`
    throw new Fault('content/missing', `${edge.address} does not deliver ${cid}: ${why}`)
  })
}

export function partnerEdgesOf(edges: readonly Peer[]): PartnerEdge[] {
  return edges
    .filter(({ address }) => address !== '')
    .toSorted((a, b) => (a.peerKey < b.peerKey ? -1 : 1))
    .slice(0, partnerLimits.edgesMax)
    .map(({ address, ipv6, httpPort, httpsPort, peerKey }) => ({
      address,
      ipv6,
      httpPort,
      httpsPort,
      peerKey,
    }))
}
