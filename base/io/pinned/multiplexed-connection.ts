// The one connection that the concurrent requests of a command to an edge share (docs/design/private-networks.md).

import { setImmediate } from 'node:timers/promises'
import type { TLSSocket } from 'node:tls'
import { createSingleFlight } from '../../concurrency/single-flight.ts'
import { within } from '../../concurrency/within.ts'
import { realClock } from '../clock.ts'
import { DeadlineError, type HttpRequestOptions, type HttpResponse } from '../http-client.ts'
import { type EdgeAddress, edgeOrigin } from './dial.ts'
import type { Http2Client } from './http2-client.ts'
import { multiplexedProtocol } from './key-certificate.ts'

type Dial = (edge: EdgeAddress, signal: AbortSignal) => Promise<TLSSocket>

/** An edge allows 100 streams. Further requests take other connections, so that long ones block nothing. */
const requestsMax = 64
/** The window of a stream at an edge. A larger upload would wait for round trips, and delay the other requests. */
const bodyBytesMax = 256 * 1024
/** Time for which a connection that missed its request is still kept for the next one. */
export const graceMs = 1000

export class MultiplexedConnection {
  readonly #dial: Dial
  #client: Http2Client | undefined
  readonly #opening = createSingleFlight<void>()
  #port: number | undefined
  #requests = 0
  #lacksHttp2 = false
  #spare: TLSSocket | undefined

  constructor(dial: Dial) {
    this.#dial = dial
  }

  /** True also means that the edge has proved its key, and that no proxy ends TLS on the way. */
  get isOpen(): boolean {
    return this.#client?.isUsable ?? false
  }

  /** The edge's port, while the connection is open. */
  get port(): number | undefined {
    return this.isOpen ? this.#port : undefined
  }

  /** Returns the connection on which the edge has just chosen HTTP/1.1, so that its handshake is not wasted. */
  takeSpare(): TLSSocket | undefined {
    const spare = this.#spare
    this.#spare = undefined
    return spare?.readable ? spare.ref() : undefined
  }

  /** Returns undefined if the request must use HTTP/1.1. Rejects as `HttpClient.request`. */
  async request(
    edge: EdgeAddress,
    target: string,
    options: HttpRequestOptions,
  ): Promise<HttpResponse | undefined> {
    if (this.#lacksHttp2 || this.#requests === requestsMax || !fits(options)) return undefined
    const { totalMs } = options
    const late = new AbortController()
    const signal = options.signal ? AbortSignal.any([options.signal, late.signal]) : late.signal
    this.#requests++
    const sending = this.#send(edge, target, { ...options, signal }).finally(() => this.#requests--)
    if (totalMs === undefined) return sending
    const sent = await within(
      realClock,
      totalMs,
      sending.then(response => ({ response })),
    )
    if (sent !== undefined) return sent.response
    // The connection may be dead, as after a change of the network. A slow handshake may still serve the next request.
    if (this.isOpen) this.#client!.retire()
    else this.#connect(edge, AbortSignal.timeout(graceMs)).catch(() => {})
    late.abort()
    throw new DeadlineError(`no complete response in ${totalMs} ms`)
  }

  async #send(edge: EdgeAddress, target: string, options: HttpRequestOptions & { signal: AbortSignal }) {
    if (this.isOpen) {
      // The edge may have closed the connection during a computation. Two turns include a poll of the event loop.
      await setImmediate()
      await setImmediate()
    }
    if (!this.isOpen) await this.#connect(edge, options.signal)
    return this.isOpen ? this.#client!.request(edgeOrigin(edge), target, options) : undefined
  }

  #connect(edge: EdgeAddress, signal: AbortSignal): Promise<void> {
    return this.#opening.join('', unwanted => this.#open(edge, unwanted), signal)
  }

  async #open(edge: EdgeAddress, signal: AbortSignal): Promise<void> {
    // Edges never share connections, and should not pay for node:http2.
    const [socket, { Http2Client }] = await Promise.all([
      this.#dial(edge, signal),
      import('./http2-client.ts'),
    ])
    if (socket.alpnProtocol === multiplexedProtocol) {
      this.#client = new Http2Client(socket)
      this.#port = socket.remotePort
      return
    }
    this.#lacksHttp2 = true
    this.#spare = socket.on('error', () => {}).unref()
    setTimeout(() => this.takeSpare()?.destroy(), graceMs).unref()
  }
}

function fits({ stream, idleMs, body = '' }: HttpRequestOptions): boolean {
  return stream === undefined && idleMs === undefined && body.length <= bodyBytesMax
}
