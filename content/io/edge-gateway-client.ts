// Fetches blocks from another edge over HTTP: `GET /ipfs/<cid>?format=raw`, the trustless gateway of IPFS.
//
// `Cache-Control: only-if-cached` requests blocks that the peer has, and forbids it to fetch, so that two edges that
// lack a block cannot query each other in a circle (412 then; trustless gateway specification §2.1.6). Only responsible
// edges are asked to fetch missing blocks; `Inxt-Root` tells them the site. All waits and bodies are limited, and each
// provider has few connections. They stay open for a while, since opening one costs a round trip. Connections to near
// edges are kept open by small requests, and their TCP window is enlarged once by the warm-up block.

import { isIP } from 'node:net'
import { type Duplex, Readable } from 'node:stream'
import { Fault } from '../../base/fault.ts'
import { type ChannelWay, withChannelFallback } from '../../base/io/channel-fallback.ts'
import { realClock } from '../../base/io/clock.ts'
import { createHttpClient, type HttpRequestOptions, type HttpResponse } from '../../base/io/http-client.ts'
import { inSlice } from '../../base/io/yield.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import { formatCid } from '../dag/cid.ts'
import { warmupBytes, warmupCid } from '../fetch/connection-warmup.ts'
import type { Gateway } from '../fetch/gateway-interface.ts'
import type { Provider } from '../fetch/provider-lookup.ts'

export type GatewayOptions = {
  readonly connectMs: number
  /** Timeout for the first byte of the response, and between two chunks. */
  readonly idleMs: number
  /** Per provider. */
  readonly connectionsMax: number
  /** Opens the encrypted channel, over which the edges of a team get its private blocks. */
  readonly connect?: (provider: Provider) => Promise<Duplex>
  /** Whether public blocks use the channel too. */
  readonly isPrivate?: () => boolean
}

/** Keep-alive timeout of a crowded edge. */
const idleConnectionMs = 15_000
/** Gateways serve the empty identity CID as a health check. */
const emptyPath = '/ipfs/bafkqaaa?format=raw'
const warmupPath = `/ipfs/${warmupCid}?format=raw`
/** Below this round trip, a larger window does not save enough time. */
const rttMsMin = 5
/** Connections are lost, and neighbours change, also while an edge is idle. One block an hour is 0.8 GB a month. */
const warmupBudget = { perS: 1 / 3600, burst: 6, clientsMax: 1 }
const plain = { accept: 'application/vnd.ipld.raw' }
const onlyCached = { 'cache-control': 'only-if-cached' }

export interface WarmGateway extends Gateway {
  /** Uses or opens a connection to `provider`, and enlarges its window once. Never rejects. */
  warmUp(provider: Provider): Promise<void>
  close(): void
}

export function createGateway(options: GatewayOptions): WarmGateway {
  const { connectMs, idleMs, connectionsMax, connect } = options
  const client = createHttpClient({ connectionsMax, idleConnectionMs })
  const plainFirst = withChannelFallback(client)
  const budget = new RateLimiter(warmupBudget)
  const channelOptions = (provider: Provider): ChannelWay | undefined =>
    connect === undefined ? undefined : { connect: () => connect(provider) }
  const request = (url: string, question: HttpRequestOptions, provider: Provider): Promise<HttpResponse> =>
    options.isPrivate?.()
      ? client.request(url, { ...question, ...channelOptions(provider) })
      : plainFirst(url, question, () => channelOptions(provider))
  return {
    async get(provider, { cid, root, bytesMax, signal, onStatement }) {
      const url = `${originOf(provider)}/ipfs/${formatCid(cid)}?format=raw`
      const headers = {
        ...plain,
        ...(provider.fetches ? { 'inxt-root': formatCid(root) } : onlyCached),
        ...(onStatement && { 'inxt-sign': 'yes' }),
      }
      const question = { headers, bytesMax, connectMs, idleMs, signal }
      const answer = await request(url, question, provider).catch(cause => {
        throw unreachable(provider, cause)
      })
      const statement = answer.headers['inxt-statement']
      if (typeof statement === 'string') onStatement?.(statement)
      return bytesOf(answer, provider, bytesMax)
    },
    async *car(provider, { target, accept, body, bytesMax, signal }) {
      const over = new AbortController()
      // The writer never waits for this queue, which `bytesMax` bounds.
      const chunks = new Readable({ objectMode: true, read() {} })
      const url = `${originOf(provider)}${target}`
      const both = signal === undefined ? over.signal : AbortSignal.any([signal, over.signal])
      const isPost = body !== undefined
      const headers = { accept, ...onlyCached, ...(isPost && { 'content-type': 'application/json' }) }
      const question = {
        ...(isPost && { method: 'POST' as const, body }),
        headers,
        bytesMax,
        connectMs,
        idleMs,
        signal: both,
        onChunk: (chunk: Buffer) => chunks.push(chunk),
      }
      const failing = request(url, question, provider).then(
        ({ status, body }) => (status === 200 && body !== undefined ? undefined : refusal(status, provider)),
        cause => unreachable(provider, cause),
      )
      void failing.then(() => chunks.push(null))
      try {
        // The chunks before a failure still count, because each block is verified by itself.
        for await (const chunk of chunks) {
          // A posted list is bulk work. For the other streams, a visitor waits.
          if (isPost) await inSlice()
          yield chunk
        }
        const fault = await failing
        if (fault !== undefined) throw fault
      } finally {
        over.abort(new Error('the reader has left'))
      }
    },
    async warmUp(provider) {
      const question = { headers: { ...plain, ...onlyCached }, bytesMax: warmupBytes, connectMs, idleMs }
      try {
        const { receivedBytes, headers } = await request(originOf(provider) + emptyPath, question, provider)
        if (receivedBytes >= warmupBytes || (provider.rttMs ?? 0) < rttMsMin) return
        if (headers.connection === 'close' || !budget.take('', realClock.now())) return
        // The agent uses the connection of the last request first.
        await request(originOf(provider) + warmupPath, { ...question, onChunk: () => {} }, provider)
      } catch {
        // The next request opens a connection.
      }
    },
    close: () => client.close(),
  }
}

function bytesOf({ status, body }: HttpResponse, provider: Provider, bytesMax: number): Uint8Array {
  if (status !== 200) throw refusal(status, provider)
  if (body === undefined)
    throw new Fault('bytes/too-large', `provider ${provider.id} sends more than ${bytesMax} bytes`)
  return new Uint8Array(body.buffer, body.byteOffset, body.byteLength)
}

function refusal(status: number, { id }: Provider): Fault {
  // 403: a team keeps the block to itself. 451: the operator does not serve this content.
  const lacks = [403, 404, 410, 412, 451].includes(status)
  return new Fault(lacks ? 'content/missing' : 'net/unreachable', `provider ${id} answered ${status}`)
}

function unreachable({ id, host }: Provider, cause: Error): Fault {
  return new Fault('net/unreachable', `provider ${id} at ${host}: ${cause.message}`, { cause })
}

/** Addresses of providers are untrusted: only an IP address or a plain host name may become part of the URL. */
function originOf({ id, host, port }: Provider): string {
  const family = isIP(host)
  const isPlain = family !== 0 || /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/i.test(host)
  if (!isPlain || host.includes('%') || !Number.isInteger(port) || port < 1 || port > 65535) {
    throw new Fault('net/unreachable', `provider ${id} has an invalid address`)
  }
  return `http://${family === 6 ? `[${host}]` : host}:${port}`
}
