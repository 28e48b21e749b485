// Probes another edge as a reader reaches it: over a new connection, at the ports of browsers, with the host of a site.

import { connect, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import * as v from 'valibot'
import { edgeApi, probePaddingBytes, probePath } from '../../../base/api/edge.ts'
import { realClock } from '../../../base/io/clock.ts'
import { createHttpClient, type HttpResponse } from '../../../base/io/http-client.ts'
import type { Outcome, Prober } from '../../../overlay/health/edge-probes.ts'
import { checkedPorts } from '../../../overlay/reputation/port-observers.ts'
import { reachesDns, reachesTcp } from './probe-port.ts'

export interface ProbeTarget {
  readonly address: string
  readonly dnsPort: number
  /** Registered port, which other edges and commands use. */
  readonly httpPort: number
  /** Ports that browsers use; 0 for none. */
  readonly browserPorts: { readonly http: number; readonly https: number }
}

export interface ProberOptions {
  readonly suffix: string
  readonly target: () => ProbeTarget
  readonly nextSite: () => string | undefined
  /** Returns the sequence number that the edge must have reached, or undefined if it need not serve the site. */
  readonly sequenceOf: (label: string) => number | undefined
}

type PortState = 'open' | 'closed' | 'failing'
type Reply = (HttpResponse & { readonly excessMs: number }) | 'closed' | 'failing'

const timeoutMs = 4000
/** The padding takes this long at about 650 kbit/s. */
const slowMs = 400
/** The request and two windows of TCP's slow start, with one round trip to spare. */
const roundTrips = 3
/** A prober whose own timers are this late cannot measure. */
const busyMs = 150
const handshakesMax = 16
const tickMs = 50
const releaseCheckMs = 120_000

/** What the responses to a probe and to a request for a receipt have in common. */
const versionSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ state: v.optional(v.string(), 'served'), sequence: v.number() }),
)

const client = createHttpClient({ connectionsMax: 1 })

export class EdgeProber implements Prober {
  readonly #options: ProberOptions
  /** A host that is no site and gets no certificate, so that a probe causes no order and moves no key. */
  readonly #neutralHost: string
  /** Times of the last TCP handshakes. A full queue on a slow link lengthens single ones. */
  #handshakesMs: readonly number[] = []
  #hasRoute = false
  #releaseCheckAt = 0

  constructor(options: ProberOptions) {
    this.#options = options
    this.#neutralHost = `probe.ns.${options.suffix}`
  }

  async ports(): ReturnType<Prober['ports']> {
    const { address, dnsPort, httpPort, browserPorts } = this.#options.target()
    const label = this.#options.nextSite()
    const [hasDns, hasApi, page, tls] = await Promise.all([
      dnsPort === 0 || reachesDns(address, dnsPort, timeoutMs),
      httpPort === browserPorts.http || reachesTcp(address, httpPort, timeoutMs),
      this.#page(label),
      this.#tls(),
    ])
    const states = { DNS: hasDns ? 'open' : 'closed', HTTP: hasApi ? page.port : 'closed', HTTPS: tls }
    return {
      closed: checkedPorts.filter(port => states[port] === 'closed'),
      failing: checkedPorts.filter(port => states[port] === 'failing'),
      failedSite: page.site === 'failed' ? label : undefined,
    }
  }

  async site(label: string): Promise<Outcome> {
    return this.#options.sequenceOf(label) === undefined ? 'passed' : (await this.#page(label)).site
  }

  async speed(): Promise<Outcome> {
    // For a juror, this may be the first probe of the edge.
    await this.#checkRelease()
    if (!this.#hasRoute) return 'unclear'
    let [tickAt, lateMs] = [realClock.now(), 0]
    const tick = (): void => {
      lateMs += Math.max(0, realClock.now() - tickAt - tickMs)
      tickAt = realClock.now()
    }
    const timer = setInterval(tick, tickMs)
    const reply = await this.#get(this.#neutralHost, `${probePath}?padding=yes`)
    clearInterval(timer)
    tick()
    if (reply === 'closed') return 'unclear'
    const excessMs = reply === 'failing' ? timeoutMs : reply.excessMs
    if (excessMs <= slowMs) return 'passed'
    return lateMs < busyMs || excessMs - lateMs > slowMs ? 'failed' : 'unclear'
  }

  async #page(label: string | undefined): Promise<{ port: PortState; site: Outcome }> {
    const { suffix, target, sequenceOf } = this.#options
    if (target().browserPorts.http === 0) return { port: 'open', site: 'passed' }
    const state = await this.#checkRelease()
    if (state !== 'open') return { port: state, site: 'unclear' }
    const sequence = label === undefined ? undefined : sequenceOf(label)
    if (sequence === undefined) return { port: await this.#withoutSite(), site: 'passed' }
    const reply = this.#hasRoute
      ? await this.#get(`${label}.${suffix}`, `${probePath}?site=${encodeURIComponent(label!)}`)
      : await this.#get(target().address, edgeApi.receipt.path.replace('<name>', encodeURIComponent(label!)))
    if (typeof reply === 'string') return { port: reply, site: 'unclear' }
    if (isDeferred(reply)) return { port: 'open', site: 'unclear' }
    const version = versionIn(reply)
    if (version === undefined) {
      const port = await this.#withoutSite()
      return { port, site: port === 'open' ? 'failed' : 'unclear' }
    }
    return {
      port: 'open',
      site: version.state === 'served' && version.sequence >= sequence ? 'passed' : 'failed',
    }
  }

  /** An edge of release 0.4.0 would pass the probe to the site and bill its owner, so it is asked for receipts. */
  async #checkRelease(): Promise<PortState> {
    if (this.#hasRoute || realClock.now() < this.#releaseCheckAt) return 'open'
    const { address, httpPort } = this.#options.target()
    const reply = await this.#get(address, edgeApi.probe.path, httpPort)
    if (typeof reply === 'string') return reply
    this.#hasRoute = versionIn(reply) !== undefined
    if (!this.#hasRoute && isFromEdge(reply)) this.#releaseCheckAt = realClock.now() + releaseCheckMs
    return 'open'
  }

  async #withoutSite(): Promise<PortState> {
    const reply = await this.#get(this.#neutralHost, probePath)
    if (typeof reply === 'string') return reply
    if (isDeferred(reply) || versionIn(reply) !== undefined) return 'open'
    if (!isFromEdge(reply)) return 'failing'
    this.#hasRoute = false
    return 'open'
  }

  /** An edge refuses the neutral host with an alert. A front that ends TLS itself gets a request. */
  async #tls(): Promise<PortState> {
    const { address, browserPorts } = this.#options.target()
    if (browserPorts.https === 0) return 'open'
    const socket = await connected(address, browserPorts.https)
    if (socket === undefined) return 'closed'
    // The default key share is over a kilobyte larger.
    const options = {
      servername: this.#neutralHost,
      rejectUnauthorized: false,
      ecdhCurve: 'X25519:P-256:P-384',
    }
    try {
      const { status } = await this.#request(connectTls({ socket, ...options }), this.#neutralHost, probePath)
      return status >= 500 ? 'failing' : 'open'
    } catch (error) {
      return /SSL alert number/.test((error as Error).message) ? 'open' : 'failing'
    } finally {
      socket.destroy()
    }
  }

  async #get(host: string, path: string, port = this.#options.target().browserPorts.http): Promise<Reply> {
    const startedAt = realClock.now()
    const socket = await connected(this.#options.target().address, port)
    if (socket === undefined) return 'closed'
    this.#handshakesMs = [realClock.now() - startedAt, ...this.#handshakesMs].slice(0, handshakesMax)
    const rttMs = Math.min(...this.#handshakesMs)
    return this.#request(socket, host, path).then(
      response => ({ ...response, excessMs: realClock.now() - startedAt - (1 + roundTrips) * rttMs }),
      () => 'failing',
    )
  }

  #request(stream: Socket, host: string, path: string): Promise<HttpResponse> {
    const limits = { bytesMax: 2 * probePaddingBytes, totalMs: timeoutMs }
    const headers = { host: host.includes(':') ? `[${host}]` : host }
    return client
      .request(`http://probe${path}`, { stream, headers, ...limits })
      .finally(() => stream.destroy())
  }
}

const isFromEdge = ({ status, headers }: HttpResponse): boolean => status < 500 && 'x-inxt-edge' in headers

/** Whether the edge limits this prober's rate, or a front sends all readers to HTTPS. */
function isDeferred(response: HttpResponse): boolean {
  if (response.status === 429) return isFromEdge(response)
  return response.status < 400 && response.headers.location?.startsWith('https://') === true
}

function versionIn({ status, body }: HttpResponse): v.InferOutput<typeof versionSchema> | undefined {
  const parsed = v.safeParse(versionSchema, body?.toString())
  return status === 200 && parsed.success ? parsed.output : undefined
}

function connected(host: string, port: number): Promise<Socket | undefined> {
  return new Promise(resolve => {
    const socket = connect({ host, port, timeout: timeoutMs })
    socket.on('connect', () => resolve(socket.setTimeout(0)))
    socket.on('timeout', () => socket.destroy())
    socket.on('error', () => {})
    socket.on('close', () => resolve(undefined))
  })
}
