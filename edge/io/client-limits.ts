// What all connections of the HTTP server share, and how much of it each client may use.

import type { Clock } from '../../base/io/clock.ts'
import type { ConnectionCounts } from '../../base/io/connection-limits.ts'
import type { Log } from '../../base/io/log.ts'
import { isInNetworks, isIpAddress, networkOf } from '../../base/ip-address.ts'
import { FairShare, type Share } from '../../base/limits/fair-share.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import type { Meter } from '../../base/meter.ts'
import { isLoopbackClient } from '../../base/pages/own-requests.ts'
import type { RequestLog } from '../request-log.ts'
import {
  type Field,
  fieldValue,
  type Handler,
  type IngressRequest,
  type IngressResponse,
  type RequestTrace,
} from '../semantics/message.ts'
import { FileSender } from './file-sender.ts'
import type { HttpLimits } from './http-limits.ts'
import { RedirectLoops } from './redirect-loops.ts'

/** Limits what each client may do in a second. */
export type ClientRates = Pick<RateLimiter, 'take' | 'setRate'>

export type OnResponse = (
  host: string,
  response: IngressResponse,
  bytes: number,
  client: string,
  path: string,
  request?: Pick<IngressRequest, 'method' | 'target' | 'fields'>,
  trace?: RequestTrace,
) => void

/** What clients have used of the limits. The threads of one server count it together. */
export interface Budgets {
  /** Responses in progress, by host. */
  readonly responses: Pick<FairShare, 'acquire' | 'release' | 'setMax'>
  readonly requests: ClientRates
  readonly localRequests: ClientRates
  readonly handshakes: ClientRates
  /** Bytes that wait until their client reads, and those of large request heads, by client network. */
  readonly unsentBytes: Pick<FairShare, 'acquire' | 'release'>
  /** Threads of the pool that are in `sendfile`. */
  readonly fileSenders?: Share
  readonly connections?: ConnectionCounts
}

/** What all connections of a server share. */
export interface ServerContext extends Budgets {
  readonly ingress: Handler
  readonly limits: HttpLimits
  readonly clock: Clock
  readonly log: Log
  readonly meter: Meter
  /**
   * Called when a response has ended, with the `Host` field in lower case, the bytes of the body that were sent,
   * the network that limits count the client under, and the target without its query.
   */
  readonly onResponse?: OnResponse | undefined
  /** Called for each part that a tunnel sends to its client, because a WebSocket may stay open for days. */
  readonly onTunnelBytes?: ((host: string, path: string, bytes: number) => void) | undefined
  /** Called at most once for a request: at its server error, or when it has waited some seconds for a response. */
  readonly onFailure?: ((host: string) => void) | undefined
  readonly requestLog?: RequestLog | undefined
  readonly files: FileSender
  readonly redirects: RedirectLoops
  /** The server stops: each response is the last of its connection. */
  isClosing: boolean
}

export function createServerContext(
  parts: Pick<
    ServerContext,
    | 'ingress'
    | 'limits'
    | 'clock'
    | 'log'
    | 'meter'
    | 'onResponse'
    | 'onTunnelBytes'
    | 'onFailure'
    | 'requestLog'
  >,
  budgets: Budgets = ownBudgets(parts.limits),
): ServerContext {
  const files = new FileSender(budgets.fileSenders)
  return { ...parts, ...budgets, files, redirects: new RedirectLoops(), isClosing: false }
}

function ownBudgets(limits: HttpLimits): Budgets {
  const rates = (perS: number, burst: number) => new RateLimiter({ perS, burst, clientsMax: 65_536 })
  return {
    responses: new FairShare(limits.answersMax),
    requests: rates(limits.requestsPerClientPerS, limits.requestsPerClientBurst),
    localRequests: new RateLimiter({ perS: limits.requestsPerLocalClientPerS, clientsMax: 256 }),
    handshakes: rates(limits.handshakesPerClientPerS, limits.handshakesPerClientBurst),
    unsentBytes: new FairShare(limits.waitingBytesMax),
  }
}

/** The limits apply to open connections too, except the size of their request heads. */
export function setLimits(context: ServerContext, changed: Partial<HttpLimits>): void {
  const limits = Object.assign(context.limits, changed)
  const { requestsPerClientPerS, requestsPerClientBurst } = limits
  context.requests.setRate(requestsPerClientPerS, requestsPerClientBurst)
  context.handshakes.setRate(limits.handshakesPerClientPerS, limits.handshakesPerClientBurst)
  context.responses.setMax(limits.answersMax)
}

/** Clients are counted by IPv4 address, since one address may be a whole company, and by IPv6 /56. */
export function clientNetwork(address: string): string {
  return networkOf(address, 32)
}

/** The other end of a connection. */
export interface Remote {
  /** IP address as text. */
  readonly address: string
  /** Whether the peer is a trusted load balancer, whose requests carry the client's address. */
  readonly isForwarder: boolean
}

export interface Client extends Remote {
  /** Limits count the client under this network. */
  readonly network: string
  readonly isSecure: boolean
  /** The key that the client has proved in pinned TLS. */
  readonly peer?: string | undefined
  readonly requests: Pick<ClientRates, 'take'>
}

export function clientOf(
  context: ServerContext,
  { address, isForwarder }: Remote,
  isSecure: boolean,
  peer?: string,
): Client {
  const network = clientNetwork(address)
  return {
    address,
    // A load balancer cannot add fields to pinned TLS.
    isForwarder: isForwarder && peer === undefined,
    peer,
    network,
    isSecure,
    requests: isLoopbackClient(address) ? context.localRequests : context.requests,
  }
}

/** The client is the last address that is not a trusted load balancer. Earlier addresses may be forged. */
export function forwardedClient(context: ServerContext, forwarder: Client, fields: readonly Field[]): Client {
  const scheme = fieldValue(fields, 'x-forwarded-proto')?.split(',').at(-1)?.trim().toLowerCase()
  let { address } = forwarder
  for (const text of fieldValue(fields, 'x-forwarded-for')?.split(',').reverse() ?? []) {
    // Some load balancers add the port.
    const hop = text.trim().replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2')
    if (!isIpAddress(hop)) break
    address = hop
    if (!isInNetworks(hop, context.limits.trustedProxies)) break
  }
  return clientOf(
    context,
    { address, isForwarder: false },
    scheme === undefined ? forwarder.isSecure : scheme === 'https',
  )
}
