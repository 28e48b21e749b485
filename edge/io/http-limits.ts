// The limits of the HTTP server, for one client and for all together, with the reason of each default.
//
// The defaults suit an edge on a public address. Everything has a limit, and so has the memory of the whole server:
// connections with their buffers, and bytes that wait for slow clients.

import type { IpNetwork } from '../../base/ip-address.ts'
import { headBytesMax } from '../../base/limits/head-sizes.ts'
import type { CookielessHost } from '../semantics/cookieless-host.ts'

export interface HttpLimits extends CookielessHost {
  /** Request line and header fields together. Beyond it the response is 431. */
  readonly headBytesMax: number
  readonly fieldsMax: number
  /** From the first byte of the request line to the last header field; also for a TLS handshake. */
  readonly headTimeoutMs: number
  /** Timeout of a whole request body, however steadily it arrives. */
  readonly bodyTimeoutMs: number
  /** For the first byte of the response to GET and HEAD. Beyond it the response is 504. */
  readonly answerTimeoutMs: number
  /** Longest pause within a request body. Also the time after which the rate of a waiting reader is measured. */
  readonly idleTimeoutMs: number
  /** A client that reads a waiting response more slowly is disconnected. */
  readonly rateMinBytesPerS: number
  /** How long a closed connection is still read, and kept after the client has closed its side. */
  readonly lingerMs: number
  /** Idle timeout between two requests. */
  readonly keepAliveMs: number
  /** Age after which a connection closes with its next response. */
  readonly lifetimeMs: number
  readonly requestsPerConnectionMax: number
  readonly connectionsMax: number
  /** Number of connections above which idle ones are closed early, the idlest first. */
  readonly connectionsCrowded: number
  readonly connectionsPerClientMax: number
  /** Whether the limits on connections count IPv4 clients by address or by /24. IPv6 clients count by /56. */
  readonly ipv4Bits: 24 | 32
  readonly requestsPerClientPerS: number
  readonly requestsPerClientBurst: number
  /** Rate and burst for each loopback address. */
  readonly requestsPerLocalClientPerS: number
  readonly handshakesPerClientPerS: number
  readonly handshakesPerClientBurst: number
  /** Responses in progress. */
  readonly answersMax: number
  /** Bytes of all responses that wait for their clients, and of all large request heads. */
  readonly waitingBytesMax: number
  /** HTTP/2 streams that are open on one connection. */
  readonly streamsMax: number
  /** The limits count the clients that these load balancers name, instead of the load balancers. */
  readonly trustedProxies: readonly IpNetwork[]
  /** Whether load balancers identify clients by the PROXY protocol instead of X-Forwarded-For. */
  readonly usesProxyProtocol: boolean
  /** Responses over TLS offer HTTP/3 at this port, unless it is 0. */
  readonly http3Port: number
}

export const defaultLimits: HttpLimits = {
  headBytesMax,
  fieldsMax: 100,
  headTimeoutMs: 10_000,
  bodyTimeoutMs: Number.POSITIVE_INFINITY, // an upload may take hours, as long as bytes arrive
  answerTimeoutMs: 30_000,
  idleTimeoutMs: 30_000,
  rateMinBytesPerS: 500, // a tenth of GPRS
  lingerMs: 2_000,
  keepAliveMs: 75_000, // as in nginx
  lifetimeMs: Number.POSITIVE_INFINITY, // idle connections are closed for new ones, so busy ones may stay
  requestsPerConnectionMax: 1_000_000,
  connectionsMax: 8_192, // 160 MiB at some 20 KiB each
  connectionsCrowded: 4_096,
  connectionsPerClientMax: 1_024, // an eighth, so that one client cannot take all
  ipv4Bits: 32,
  requestsPerClientPerS: 1_000, // enough for a company behind one address; a tenth of what a core answers
  requestsPerClientBurst: 5_000,
  requestsPerLocalClientPerS: 100_000, // local proxies forward the requests of many clients
  handshakesPerClientPerS: 200, // a tenth of what a core signs
  handshakesPerClientBurst: 1_000,
  answersMax: 8_192,
  waitingBytesMax: 256 * 1024 * 1024, // a thousand clients that are one chunk behind
  streamsMax: 100, // the minimum that RFC 9113 §6.5.2 recommends
  trustedProxies: [],
  usesProxyProtocol: false,
  http3Port: 0,
}
