// The client of the edge's HTTP API: it sends the request of a row (base/api/route.ts), and checks the response.

import { createConnection } from 'node:net'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { LRUCache } from 'lru-cache'
import { edgeApi, type RegisteredEdge } from '../api/edge.ts'
import { requireRelease } from '../api/release.ts'
import { type JsonRoute, readResponse } from '../api/response.ts'
import { type ResponseOf, type Target, targetOf } from '../api/route.ts'
import { backoffDelayMs } from '../backoff.ts'
import { Fault, isFault } from '../fault.ts'
import type { InferInput, Schema } from '../schema.ts'
import { delay } from './clock.ts'
import {
  createHttpClient,
  type HttpClient,
  type HttpRequestOptions,
  type HttpResponse,
} from './http-client.ts'
import { upgrade } from './http-upgrade.ts'
import { currentReader, proofHeaders, viewAsField } from './key-proofs.ts'
import { secretHeaders } from './local-secret.ts'
import { detourTo, untilDetour } from './pinned/detours.ts'
import { dialEdge, type EdgeAddress, edgeOrigin, reachedAddress } from './pinned/dial.ts'
import { keyText } from './pinned/key-certificate.ts'
import { graceMs, MultiplexedConnection } from './pinned/multiplexed-connection.ts'

/** Without `peerKey`, calls use plain HTTP. That suits a process on this machine. */
export interface EdgeEndpoint extends EdgeAddress {
  /** Marks an edge from an old profile, which may be asked only for what is public. */
  readonly lacksKey?: boolean
  /** Opens pinned TLS without `peerKey`, where any of several keys may answer. */
  readonly connect?: () => Promise<TLSSocket>
}

export function endpointOf(edge: RegisteredEdge) {
  const { addresses, dnsPort, httpPort, httpsPort, peerKey } = edge
  return { address: addresses[0] ?? '', dnsPort, httpPort, httpsPort, peerKey }
}

interface CallOptions {
  readonly authorization?: string
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
  /** Waits for a rate limit also on a route that is open to anybody. */
  readonly waitsIfLimited?: boolean
}

type Body<R> = R extends { body: infer Type }
  ? { readonly body: Type extends Schema ? InferInput<Type> : Uint8Array }
  : { readonly body?: undefined }

export type EdgeCall<R extends JsonRoute> = Target<R> & Body<R> & CallOptions

/** The argument may be left out if the route needs neither parameters nor a body. */
type CallArgument<R extends JsonRoute> =
  CallOptions extends EdgeCall<R> ? [call?: EdgeCall<R>] : [call: EdgeCall<R>]

/** Throws the Fault that the edge sent, `net/unreachable`, or `edge/failed` if the response is invalid. */
export async function callEdge<R extends JsonRoute>(
  edge: EdgeEndpoint,
  route: R,
  ...[call = {} as EdgeCall<R>]: CallArgument<R>
): Promise<ResponseOf<R>> {
  const { authorization, timeoutMs = 10_000, signal } = call
  const isJson = typeof route.body === 'object'
  const waits = call.waitsIfLimited ?? waitingCallers.includes(route.caller)
  const { status, text } = await (waits ? sendWithBackoff : send)(edge, {
    method: route.method,
    target: targetOf(route, call),
    headers: {
      ...(await proofHeaders(edge)),
      ...(currentReader() === undefined && (await secretHeaders(reachedAddress(edge), route.path))),
      ...(authorization !== undefined && { authorization }),
      ...(isJson && { 'content-type': 'application/json' }),
    },
    body: isJson ? JSON.stringify(call.body) : ((call.body as Uint8Array | undefined) ?? ''),
    responseBytesMax: route.responseBytesMax ?? usualResponseBytesMax,
    timeoutMs,
    signal,
  })
  if (status === 200 && (route as JsonRoute) === edgeApi.status) requireRelease(edge.address, text)
  return readResponse(route, edge.address, status, text)
}

interface EdgeRequest {
  readonly method: JsonRoute['method']
  readonly target: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | Uint8Array
  readonly responseBytesMax: number
  readonly timeoutMs: number
  readonly signal: AbortSignal | undefined
}

const usualResponseBytesMax = 16 * 1024 * 1024

/** Idle connections close before the edge would close them, and last from one exchange of load to the next. */
const client = createHttpClient({ connectionsMax: 32, idleConnectionMs: 10_000 })

/** A team that publishes many sites at once shares one address, so a rate limit must slow it, not fail it. */
const waitingCallers: readonly string[] = ['publisher', 'signer', 'member', 'purger', 'account']
const backoffMs = { first: 200, max: 2000, total: 20_000 }

async function sendWithBackoff(edge: EdgeEndpoint, request: EdgeRequest): ReturnType<typeof send> {
  const endAt = performance.now() + Math.min(request.timeoutMs, backoffMs.total)
  for (let refusals = 0; ; refusals++) {
    const pauseMs = backoffDelayMs(backoffMs.first, refusals, backoffMs.max)
    const response = await send(edge, request)
    if (response.status !== 429 || performance.now() + pauseMs > endAt || request.signal?.aborted)
      return response
    await delay(pauseMs * (0.5 + Math.random() / 2))
  }
}

async function send(edge: EdgeEndpoint, request: EdgeRequest): Promise<{ status: number; text: string }> {
  const { method, target, headers, body, responseBytesMax, timeoutMs, signal } = request
  const subject = edge.peerKey === undefined ? edgeOrigin(edge) + target : edge.address
  const options = { method, headers, body, bytesMax: responseBytesMax, totalMs: timeoutMs, signal }
  const response = await requestEdge(edge, target, options).catch((cause: Error) => {
    if (isFault(cause) && cause !== signal?.reason) throw cause
    throw new Fault('net/unreachable', `${subject}: ${cause.message}`, { cause })
  })
  if (response.body === undefined)
    throw new Fault('edge/failed', `${subject}: the response has more than ${responseBytesMax} bytes`)
  return { status: response.status, text: response.body.toString('utf8') }
}

const dialMs = 10_000
const sharedConnections = new LRUCache<string, MultiplexedConnection>({ max: 256 })
const connectionKey = (edge: EdgeEndpoint): string => `${edgeOrigin(edge)} ${edge.peerKey}`

/** Makes later calls to this edge share one connection, if the edge supports that. */
export function shareConnection(edge: EdgeEndpoint): void {
  if (edge.peerKey === undefined || sharedConnections.has(connectionKey(edge))) return
  const dial = (address: EdgeAddress, signal: AbortSignal) =>
    openPinned({ ...address, offersHttp2: true }, dialMs, signal)
  sharedConnections.set(connectionKey(edge), new MultiplexedConnection(dial))
}

/** Returns whether this process has a connection to the port on which the edge itself ends TLS. */
export function isConnectedDirectly(edge: EdgeEndpoint, port: number): boolean {
  return sharedConnectionTo(edge)?.port === port
}

function sharedConnectionTo(edge: EdgeEndpoint): MultiplexedConnection | undefined {
  return edge.ownKey === undefined ? sharedConnections.get(connectionKey(edge)) : undefined
}

async function openPinned(edge: EdgeEndpoint, timeoutMs: number, signal?: AbortSignal): Promise<TLSSocket> {
  const late = new AbortController()
  const timer = setTimeout(() => late.abort(), timeoutMs)
  const stop = signal ? AbortSignal.any([signal, late.signal]) : late.signal
  return dialEdge(edge, stop).finally(() => clearTimeout(timer))
}

/** The transport of all calls. Rejects as `HttpClient.request`, or with the Fault of `edge.connect`. */
export async function requestEdge(
  edge: EdgeEndpoint,
  target: string,
  options: HttpRequestOptions,
  through: HttpClient = client,
): Promise<HttpResponse> {
  const { peerKey, ownKey } = edge
  const url = edgeOrigin(edge) + target
  const shared = sharedConnectionTo(edge)
  const response = shared && (await shared.request(edge, target, options))
  if (response !== undefined) return response
  if (peerKey !== undefined) {
    const { totalMs = dialMs, connectMs = totalMs, headers = {} } = options
    // On a detour the caller is this edge, which needs no key. So requests on behalf of others must stay direct.
    const isDirect = edge.isFromOutside || headers['authorization'] || headers[viewAsField]
    const detour = isDirect ? undefined : detourTo(peerKey)
    if (detour) return through.request(url, { ...options, connect: detour, pool: `${peerKey} detour` })
    return untilDetour(peerKey, broken => {
      const signal = options.signal ? AbortSignal.any([options.signal, broken]) : broken
      const connect = async (): Promise<Duplex> =>
        shared?.takeSpare() ?? openPinned(edge, Math.min(dialMs, connectMs + graceMs), options.signal)
      const pool = `${peerKey} ${ownKey && keyText(ownKey)}`
      return through.request(url, { ...options, signal, connect, pool })
    })
  }
  const isPrivate = options.body?.length || options.headers?.['authorization'] || options.headers?.['cookie']
  if (edge.lacksKey && edge.connect === undefined && isPrivate)
    throw new Error('the key of this edge is unknown, because the registry could not be read')
  const stream = options.stream ?? (await edge.connect?.())
  const hasOwnConnection = stream !== undefined || options.connect !== undefined
  return through.request(hasOwnConnection ? url : edgeOrigin(reachedAddress(edge)) + target, {
    ...options,
    stream,
  })
}

/** Opens pinned TLS. Fault net/unreachable. */
export function connectToEdge(edge: EdgeEndpoint & { readonly peerKey: string }): Promise<TLSSocket> {
  return openPinned(edge, dialMs / 2).catch(cause => unreachable(edge, cause))
}

/** Resolves if the key of the edge answers at its address. Fault net/unreachable. */
export async function proveKey(edge: EdgeEndpoint & { readonly peerKey: string }): Promise<void> {
  if (!sharedConnectionTo(edge)?.isOpen) (await connectToEdge(edge)).destroy()
}

/** Opens a route that has `upgrade`. Fault net/unreachable. */
export async function upgradeAt(
  edge: EdgeEndpoint,
  target: string,
  protocol: string,
  headers: { readonly authorization?: string } = {},
  timeoutMs = dialMs,
): Promise<Duplex> {
  try {
    const { address, httpPort } = reachedAddress(edge)
    const socket =
      edge.peerKey === undefined
        ? ((await edge.connect?.()) ?? createConnection(httpPort, address))
        : await openPinned(edge, timeoutMs)
    const fields = { ...headers, upgrade: protocol }
    return await upgrade(socket, edgeOrigin(edge) + target, fields, AbortSignal.timeout(timeoutMs))
  } catch (cause) {
    return unreachable(edge, cause as Error)
  }
}

function unreachable({ address }: EdgeEndpoint, cause: Error): never {
  throw new Fault('net/unreachable', `${address}: ${cause.message}`, { cause })
}
