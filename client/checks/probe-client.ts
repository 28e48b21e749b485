// Sends the requests of probes to one address of an edge, each over a new connection.

import { connect, isIP, type Socket } from 'node:net'
import { checkServerIdentity, connect as connectTls, type TLSSocket } from 'node:tls'
import { probePaddingBytes, probePath } from '../../base/api/edge.ts'
import { realClock } from '../../base/io/clock.ts'
import { createHttpClient, type HttpRequestOptions, type HttpResponse } from '../../base/io/http-client.ts'
import { visitedAt } from '../../base/io/own-edge.ts'
import { receivePage } from '../../base/io/page-response.ts'
import { type PageTransport, visitPage } from '../../base/pages/visit-page.ts'

export interface ProbeTarget {
  readonly address: string
  readonly dnsPort: number
  /** Registered port, which other edges and commands use. */
  readonly httpPort: number
  /** Ports that browsers use; 0 for none. */
  readonly browserPorts: { readonly http: number; readonly https: number }
}

export type PortState = 'open' | 'closed' | 'failing'
export type ProbeResponse = Omit<HttpResponse, 'receivedBytes'>
export type Reply = (ProbeResponse & { readonly excessMs: number }) | 'closed' | 'failing'
/** `invalid`: refused, expired, self-signed or for another host. `untrusted`: of an unknown issuer. */
export type CertificateState = 'valid' | 'untrusted' | 'invalid' | 'unknown'

type WebServer = Pick<ProbeTarget, 'address' | 'browserPorts'>
type Request = Pick<HttpRequestOptions, 'method' | 'headers'>
type Refusal = 'unknown name' | 'refused'

export const timeoutMs = 4000
/** The request and two windows of TCP's slow start, with one round trip to spare. */
const roundTrips = 3
const handshakesMax = 16
const invalidCodes = ['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID', 'DEPTH_ZERO_SELF_SIGNED_CERT']

const client = createHttpClient({ connectionsMax: 1 })

export class ProbeClient {
  /** Host without a site or certificate, so that a probe triggers no certificate order or key transfer. */
  readonly neutralHost: string
  /**
   * Whether a front terminates TLS; undefined before `tlsPort`. A handshake with a front orders no certificate.
   */
  hasTlsFront: boolean | undefined
  readonly #target: () => WebServer
  /** Times of the last TCP handshakes. A full queue on a slow link lengthens single ones. */
  #handshakesMs: readonly number[] = []

  constructor(suffix: string, target: () => WebServer) {
    this.neutralHost = `probe.ns.${suffix}`
    this.#target = target
  }

  /** Follows a redirect to HTTPS, but never to another address. Returns the redirect if the handshake is refused. */
  async get(host: string, path: string, request: Request = {}, port?: number): Promise<Reply> {
    const reply = await this.getPlainly(host, path, request, port)
    if (typeof reply === 'string' || !isRedirect(reply)) return reply
    return (await this.getSecurely(host, path, request)) ?? reply
  }

  async getPlainly(host: string, path: string, request: Request, port?: number): Promise<Reply> {
    const socket = await this.#connect(port ?? this.#target().browserPorts.http)
    return socket === undefined ? 'closed' : this.#send(socket, host, path, request)
  }

  /** Returns undefined if there is no handshake. */
  async getSecurely(host: string, path: string, request: Request): Promise<Reply | undefined> {
    if (this.hasTlsFront === undefined) await this.tlsPort()
    const socket = await this.#handshake(this.hasTlsFront && !isIP(host) ? host : undefined)
    return typeof socket === 'string' ? undefined : this.#send(socket, host, path, request)
  }

  /** An edge refuses the neutral host as an unknown name. A front that accepts it gets a request. */
  async tlsPort(): Promise<PortState> {
    if (this.#target().browserPorts.https === 0) return 'open'
    const socket = await this.#handshake(this.neutralHost)
    if (socket === 'closed' || socket === 'failing') return socket
    this.hasTlsFront = socket !== 'unknown name'
    if (typeof socket === 'string') return 'open'
    const reply = await this.#send(socket, this.neutralHost, probePath, {})
    return typeof reply === 'string' || reply.status >= 500 ? 'failing' : 'open'
  }

  /** Without a host, an edge shows one of the certificates that it has. */
  async certificate(host?: string): Promise<CertificateState> {
    const socket = await this.#handshake(host)
    if (typeof socket === 'string')
      return this.hasTlsFront && (socket === 'refused' || socket === 'unknown name') ? 'invalid' : 'unknown'
    const isForOther =
      host !== undefined && checkServerIdentity(host, socket.getPeerCertificate()) !== undefined
    socket.destroy()
    if (isForOther || invalidCodes.includes(`${socket.authorizationError}`)) return 'invalid'
    return socket.authorized ? 'valid' : 'untrusted'
  }

  async #handshake(servername: string | undefined): Promise<TLSSocket | Refusal | 'closed' | 'failing'> {
    const socket = await this.#connect(this.#target().browserPorts.https)
    if (socket === undefined) return 'closed'
    const secure = connectTls({
      socket,
      servername,
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
      // The default key share is over a kilobyte larger.
      ecdhCurve: 'X25519:P-256:P-384',
    })
    const { promise, resolve } = Promise.withResolvers<TLSSocket | Refusal | 'failing'>()
    secure.on('secureConnect', () => resolve(secure))
    secure.on('error', ({ message }: Error) => {
      const alert = /SSL alert number (\d+)/.exec(message)?.[1]
      // RFC 6066 §3: unrecognized_name
      resolve(alert === undefined ? 'failing' : alert === '112' ? 'unknown name' : 'refused')
      secure.destroy()
    })
    secure.on('close', () => resolve('failing'))
    return promise.finally(realClock.after(timeoutMs, () => secure.destroy()))
  }

  async #connect(port: number): Promise<Socket | undefined> {
    if (port === 0) return undefined
    const startedAt = realClock.now()
    return new Promise(resolve => {
      const socket = connect({ ...visitedAt(this.#target().address, port), timeout: timeoutMs })
      socket.on('connect', () => {
        this.#handshakesMs = [realClock.now() - startedAt, ...this.#handshakesMs].slice(0, handshakesMax)
        resolve(socket.setTimeout(0))
      })
      socket.on('timeout', () => socket.destroy())
      socket.on('error', () => {})
      socket.on('close', () => resolve(undefined))
    })
  }

  /** A server error is a reply, because callers judge it by its sender. */
  async #send(stream: Socket, host: string, path: string, request: Request): Promise<Reply> {
    const startedAt = realClock.now() - this.#handshakesMs[0]!
    const expectedMs = (1 + roundTrips) * Math.min(...this.#handshakesMs)
    const headers = { ...request.headers, host: host.includes(':') ? `[${host}]` : host }
    const send: PageTransport = ({ signal }) =>
      receivePage(receiver =>
        client.request(`http://probe${path}`, { ...request, ...receiver, stream, headers, signal }),
      )
    const limits = { bytesMax: 2 * probePaddingBytes, totalMs: timeoutMs, after: realClock.after }
    const visit = await visitPage(send, { host, path, isSecure: 'encrypted' in stream }, limits)
    const { failure, status, body } = visit
    if (status === null || (failure !== undefined && failure !== 'server-error')) return 'failing'
    return { status, headers: visit.headers, body, excessMs: realClock.now() - startedAt - expectedMs }
  }
}

const isRedirect = ({ status, headers }: ProbeResponse): boolean =>
  status < 400 && headers.location?.startsWith('https://') === true

export const isFromEdge = ({ status, headers }: ProbeResponse): boolean =>
  status < 500 && 'x-inxt-edge' in headers

/** Whether the edge limits this prober's rate, or a redirect to HTTPS could not be followed. */
export function isDeferred(response: ProbeResponse): boolean {
  return response.status === 429 ? isFromEdge(response) : isRedirect(response)
}
