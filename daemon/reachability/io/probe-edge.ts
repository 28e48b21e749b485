// Probes another edge as a visitor reaches it: over a new connection, at the ports of browsers, with the host of a
// site.

import * as v from 'valibot'
import { probePath } from '../../../base/api/edge.ts'
import { realClock } from '../../../base/io/clock.ts'
import {
  isDeferred,
  isFromEdge,
  type PortState,
  ProbeClient,
  type ProbeResponse,
  type ProbeTarget,
  timeoutMs,
} from '../../../client/checks/probe-client.ts'
import { hasWorseCertificate, isProxied, probeStartPage } from '../../../client/checks/probe-front.ts'
import type { Outcome, Prober } from '../../../overlay/health/edge-probes.ts'
import { checkedPorts } from '../../../overlay/reputation/port-observers.ts'
import { reachesDns, reachesTcp } from '../../../services/reachability/io/probe-port.ts'

export interface ProberOptions {
  readonly suffix: string
  readonly target: () => ProbeTarget
  readonly nextSite: () => string | undefined
  /** Returns the sequence number that the edge must have reached, or undefined if it need not serve the site. */
  readonly sequenceOf: (label: string) => number | undefined
  /** Whether the edges belong to one team, which may put its own login in front of its pages. */
  readonly isPrivate: boolean
  /** Client for the prober's own edge. Without it, certificates are not checked. */
  readonly own?: ProbeClient | undefined
}

type WebPort = 'HTTP' | 'HTTPS'

/** Transfer time of the padding at about 650 kbit/s. */
const slowMs = 400
/** Timer lag at which a prober is too busy to measure. */
const busyMs = 150
const tickMs = 50
/** An edge that seems to have no proxy is checked too, since HAProxy adds no header field. */
const frontCheckMs = { proxied: 32_000, direct: 300_000 }
/** Consecutive failing sites after which the whole edge counts as faulty. */
const sampleSize = 3
/** Limits the search for sites that the edge has not withdrawn from. */
const drawsMax = 100

const versionSchema = v.pipe(v.string(), v.parseJson(), v.object({ state: v.string(), sequence: v.number() }))

export class EdgeProber implements Prober {
  readonly #options: ProberOptions
  readonly #client: ProbeClient
  #isProxied = false
  #frontCheckedAt = Number.NEGATIVE_INFINITY
  /** Sites on which the last check of the front failed. It stays with them, since each may cost a certificate. */
  #sample: readonly string[] = []

  constructor(options: ProberOptions) {
    this.#options = options
    this.#client = new ProbeClient(options.suffix, options.target)
  }

  async ports(isHinted = false): ReturnType<Prober['ports']> {
    const { address, dnsPort, httpPort, browserPorts } = this.#options.target()
    const label = this.#options.nextSite()
    const pauseMs = frontCheckMs[this.#showsFront() ? 'proxied' : 'direct']
    const isFrontDue = isHinted || realClock.now() >= this.#frontCheckedAt + pauseMs
    // Each handshake with a front costs it a certificate chain, so a working one gets fewer.
    const isBrief = !isFrontDue && this.#client.hasTlsFront === true
    const [hasDns, hasApi, page, tls] = await Promise.all([
      dnsPort === 0 || reachesDns(address, dnsPort, timeoutMs),
      httpPort === browserPorts.http || reachesTcp(address, httpPort, timeoutMs),
      this.#version(label, isFrontDue ? 'get' : 'getPlainly'),
      isBrief
        ? reachesTcp(address, browserPorts.https, timeoutMs).then(is => (is ? 'open' : 'closed'))
        : this.#client.tlsPort(),
    ])
    const states = { DNS: hasDns ? 'open' : 'closed', HTTP: hasApi ? page.port : 'closed', HTTPS: tls }
    const areOpen = (): boolean => states.HTTP === 'open' && states.HTTPS === 'open'
    const front = isFrontDue && areOpen() ? await this.#front(page.site === 'failed' ? undefined : label) : {}
    if (front.port !== undefined) states[front.port] = 'failing'
    if (!areOpen()) this.#frontCheckedAt = Number.NEGATIVE_INFINITY
    else if (isFrontDue) this.#frontCheckedAt = realClock.now()
    return {
      closed: checkedPorts.filter(port => states[port] === 'closed'),
      failing: checkedPorts.filter(port => states[port] === 'failing'),
      failedSite: page.site === 'failed' ? label : front.site,
    }
  }

  async site(label: string): Promise<Outcome> {
    if (this.#options.sequenceOf(label) === undefined) return 'passed'
    const [{ port, site }] = await Promise.all([this.#version(label, 'get'), this.#client.tlsPort()])
    if (port !== 'open' && !this.#showsFront()) return site
    return site === 'failed' || (await this.#frontFault(label, true)) !== undefined ? 'failed' : site
  }

  async speed(): Promise<Outcome> {
    const label = this.#client.hasTlsFront ? this.#options.nextSite() : undefined
    // Some fronts have no certificate for the neutral host.
    const host = label === undefined ? this.#client.neutralHost : this.#hostOf(label)
    let tickAt = realClock.now()
    let lateMs = 0
    const tick = (): void => {
      lateMs += Math.max(0, realClock.now() - tickAt - tickMs)
      tickAt = realClock.now()
    }
    const timer = setInterval(tick, tickMs)
    const reply = await this.#client.get(host, `${probePath}?padding=yes`)
    clearInterval(timer)
    tick()
    if (reply === 'closed') return 'unclear'
    const excessMs = reply === 'failing' ? timeoutMs : reply.excessMs
    if (excessMs <= slowMs) return 'passed'
    return lateMs < busyMs || excessMs - lateMs > slowMs ? 'failed' : 'unclear'
  }

  #showsFront(): boolean {
    const { httpPort, browserPorts } = this.#options.target()
    return this.#isProxied || this.#client.hasTlsFront === true || httpPort !== browserPorts.http
  }

  #hostOf(label: string): string {
    return `${label}.${this.#options.suffix}`
  }

  async #front(label: string | undefined): Promise<{ port?: WebPort; site?: string }> {
    const first = this.#sample[0] ?? label
    const fault = first && (await this.#frontFault(first, false))
    const before = this.#sample
    this.#sample = []
    if (!fault) return {}
    if (fault === 'stale') return { site: first }
    const sample = before.length > 0 ? before : this.#sampleFrom(first)
    if (sample === undefined) return { site: first }
    const faults = await Promise.all(sample.slice(1).map(one => this.#frontFault(one, false)))
    if (faults.some(other => other !== fault)) return { site: first }
    this.#sample = sample
    return { port: fault }
  }

  /** Returns fewer sites only if the edge serves no others, and undefined if the search is given up. */
  #sampleFrom(first: string): string[] | undefined {
    const { nextSite, sequenceOf } = this.#options
    const sample = [first]
    for (let i = 0; i < drawsMax; i++) {
      const label = nextSite() ?? first
      if (sample.includes(label)) return sample
      if (sequenceOf(label) !== undefined) sample.push(label)
      if (sample.length === sampleSize) return sample
    }
    return undefined
  }

  async #frontFault(label: string, isThorough: boolean): Promise<WebPort | 'stale' | undefined> {
    const { target, sequenceOf, own, isPrivate } = this.#options
    const client = this.#client
    const host = this.#hostOf(label)
    const sequence = sequenceOf(label)
    if (sequence === undefined) return undefined
    if (target().browserPorts.http !== 0) {
      const state = await probeStartPage(client, host, sequence, isThorough)
      if (state === 'stale') return state
      if (state !== 'current' && !(state === 'guarded' && isPrivate)) return 'HTTP'
    }
    if (own === undefined) return undefined
    // An edge would order a certificate for the host, so it is asked only if one that it already has is bad.
    const isAsked = client.hasTlsFront || (await hasWorseCertificate(client, own))
    return isAsked && (await hasWorseCertificate(client, own, host)) ? 'HTTPS' : undefined
  }

  async #version(
    label: string | undefined,
    way: 'get' | 'getPlainly',
  ): Promise<{ port: PortState; site: Outcome }> {
    const { target, sequenceOf } = this.#options
    if (target().browserPorts.http === 0) return { port: 'open', site: 'passed' }
    const sequence = label === undefined ? undefined : sequenceOf(label)
    if (sequence === undefined) return { port: await this.#withoutSite(), site: 'passed' }
    const path = `${probePath}?site=${encodeURIComponent(label!)}`
    const reply = await this.#client[way](this.#hostOf(label!), path, {})
    if (typeof reply === 'string') return { port: reply, site: 'unclear' }
    this.#isProxied = isProxied(reply)
    if (isDeferred(reply)) return { port: 'open', site: reply.status === 429 ? 'unclear' : 'passed' }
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

  async #withoutSite(): Promise<PortState> {
    const reply = await this.#client.get(this.#client.neutralHost, probePath)
    if (typeof reply === 'string') return reply
    return isDeferred(reply) || isFromEdge(reply) || versionIn(reply) !== undefined ? 'open' : 'failing'
  }
}

function versionIn({ status, body }: ProbeResponse): v.InferOutput<typeof versionSchema> | undefined {
  const parsed = v.safeParse(versionSchema, body?.toString())
  return status === 200 && parsed.success ? parsed.output : undefined
}
