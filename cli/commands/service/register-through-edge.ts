// `inxt service register --through-edge`: a server behind a router, whose clients two edges carry.

import { createHash } from 'node:crypto'
import { targetOf } from '../../../base/api/route.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { type NearestEdge, nearestEdge } from '../../../client/discovery/edge-requests.ts'
import { openMachineKey } from '../../../client/discovery/machine-key.ts'
import { typeOf } from '../../../client/discovery/registered-services.ts'
import type { Offer, ServiceKind } from '../../../client/discovery/registrar.ts'
import type { NetworkEdge } from '../../../client/network-profile.ts'
import { hostLabelOf } from '../../../resolver/zone/dns-sd-records.ts'
import { discoveryApi, tcpTunnelName } from '../../../services/discovery/api.ts'
import { heartbeatMs } from '../../../services/discovery/choose-instances.ts'
import { findEdges } from '../../open-chain.ts'
import { printJson, printWarning } from '../../terminal.ts'
import { carryRequests } from './edge-tunnel.ts'
import { type Keeping, keepRegistered, localCheck, warnOfHealth } from './keep-registered.ts'
import {
  addressOf,
  awaitEdges,
  checkOf,
  describedBy,
  type Opened,
  openFor,
  type RegisterOptions,
  untilShutdown,
} from './register.ts'

const webType = '_http._tcp'
const edgesWanted = 2
const retryMs = 2000
/** A tunnel with only one edge looks for a second one this often. */
const searchMs = 30_000
/** An edge that was lost is tried again after this time, or sooner if there is no other. */
const avoidMs = 60_000
/** Edges open these ports by default (`discovery.tcpPorts`). */
const ports = { first: 21_000, count: 1000 }

/** Runs until Ctrl-C. An edge that is lost is replaced by the nearest of the others. */
export async function registerThroughEdge(name: string, options: RegisterOptions): Promise<void> {
  const label = hostLabelOf(name)
  if (label === undefined)
    throw new Fault('input/invalid', `${JSON.stringify(name)} cannot be part of a host name`)
  if (!typeOf(options.type).endsWith('._tcp'))
    throw new Fault('input/invalid', `--through-edge carries TCP, and not ${options.type}`)
  const opened = await openFor(options.under, options)
  await new Tunnel(name, `${label}.${opened.domain}`, options, opened).run()
}

class Tunnel {
  readonly #name: string
  readonly #host: string
  readonly #options: RegisterOptions
  readonly #opened: Opened
  readonly #kind: ServiceKind
  /** It is undefined for a web server, which shares the ports of the edges. */
  readonly #tcpPort: number | undefined
  readonly #ended = untilShutdown()
  /** Each promise resolves when its edge is lost. */
  readonly #carrying = new Map<string, Promise<void>>()
  readonly #lostAt = new Map<string, number>()
  readonly #onFailing: Keeping['onFailing']
  #isInMaintenance: boolean
  #hasRegistered = false
  #isShown = false
  #failure: string | undefined

  constructor(name: string, host: string, options: RegisterOptions, opened: Opened) {
    this.#name = name
    this.#host = host
    this.#options = options
    this.#opened = opened
    this.#isInMaintenance = options.maintenance
    this.#onFailing = warnOfHealth(name)
    this.#kind = { domain: opened.domain, type: typeOf(options.type) }
    const usual = ports.first + (createHash('sha256').update(host).digest().readUInt32BE() % ports.count)
    this.#tcpPort = this.#kind.type === webType ? undefined : (options.edgePort ?? usual)
  }

  async run(): Promise<void> {
    await this.#add(this.#opened.nearest)
    while (!this.#ended.aborted) {
      const next = this.#carrying.size < edgesWanted ? await this.#nextEdge() : undefined
      const hasFailed = next === undefined || this.#lostAt.has(next.edge.address)
      if (hasFailed && !this.#isShown && this.#carrying.size === 0)
        throw new Fault('net/unreachable', `no edge of the network carries the requests: ${this.#failure}`, {
          ...(this.#tcpPort !== undefined && {
            hint: `If port ${this.#tcpPort} is the cause, try another --edge-port.`,
          }),
        })
      // A laptop that slept or changed its network tries again.
      if (next !== undefined) await this.#add(next).catch(withoutFault)
      if (!hasFailed && this.#carrying.has(next.edge.address)) continue
      const pauseMs = this.#carrying.size === 0 ? retryMs : searchMs
      await Promise.race([delay(pauseMs, this.#ended), ...this.#carrying.values()])
    }
    await Promise.all(this.#carrying.values())
  }

  async #nextEdge(): Promise<NearestEdge | undefined> {
    const { edges } = (await findEdges(this.#options).catch(withoutFault)) ?? this.#opened
    const free = edges.filter(({ address }) => !this.#carrying.has(address))
    const fresh = free.filter(
      ({ address }) => performance.now() > (this.#lostAt.get(address) ?? -avoidMs) + avoidMs,
    )
    const asked = fresh.length > 0 || this.#carrying.size > 0 ? fresh : free
    return nearestEdge(asked, this.#kind.domain).catch(withoutFault)
  }

  /** Registers the service at the address of an edge, and starts its tunnel. */
  async #add({ edge, answer }: NearestEdge): Promise<void> {
    const { registrar } = this.#opened
    const options = this.#options
    const { lease: leaseMs = heartbeatMs } = options
    const isTcp = this.#tcpPort !== undefined
    const host = isTcp ? tcpTunnelName(this.#host, this.#tcpPort) : this.#host
    const target = { host: options.host[0] ?? 'localhost', port: options.port }
    const check = localCheck(checkOf(options.check ?? 'tcp'), target.host, target.port)
    const works = (await check?.()) ?? true
    // The registration at another edge has another key, and must not end a maintenance.
    if (this.#hasRegistered || !options.maintenance)
      this.#isInMaintenance =
        (await registrar.isInMaintenance(this.#kind, this.#name)) ?? this.#isInMaintenance
    const offer: Offer = {
      ...describedBy(this.#name, options),
      hosts: [edge.address],
      port: this.#tcpPort ?? edge.httpPort,
      check: `http:${targetOf(discoveryApi.tunnel, { params: { host } })}`,
      state: this.#isInMaintenance ? 'maintenance' : works ? 'passing' : 'critical',
      edge: answer.edge,
      isTied: true,
    }
    const record = await registrar.register(this.#kind, offer, leaseMs)
    this.#hasRegistered = true
    const lost = new AbortController()
    const carried = {
      identity: await openMachineKey(),
      host,
      target,
      isTcp,
      edge: { ...edge, peer: answer.edge },
    }
    const onState = (state: Offer['state']): void => {
      this.#isInMaintenance = state === 'maintenance'
    }
    const carry = async (): Promise<void> => {
      const until = AbortSignal.any([this.#ended, lost.signal])
      const keeping = keepRegistered(
        registrar,
        this.#kind,
        offer,
        { leaseMs, check, record, onFailing: this.#onFailing, onState },
        until,
      )
      let loss = 'does not forward the service'
      this.#failure = await carryRequests(carried, this.#ended, () => {
        loss = 'is lost'
        void this.#report(edge, works)
      })
      lost.abort()
      this.#lostAt.set(edge.address, performance.now())
      if (!this.#ended.aborted) printWarning(`the edge ${edge.address} ${loss}: ${this.#failure}`)
      // The lease ends soon if no edge can be reached.
      await keeping.catch(withoutFault)
      this.#carrying.delete(edge.address)
    }
    this.#carrying.set(edge.address, carry())
  }

  async #report(edge: NetworkEdge, works: boolean): Promise<void> {
    const { edges, network, terminal } = this.#opened
    const [name, isFirst] = [this.#name, !this.#isShown]
    this.#isShown = true
    const [seen] = isFirst ? await awaitEdges(edges, this.#kind, name, false, this.#opened.query) : []
    terminal.line(`  The edge ${edge.address} forwards the requests for ${name} until Ctrl-C`)
    if (!isFirst) return
    const host = `${this.#host}.${network.suffix}`
    const url = seen === undefined ? host : addressOf(seen.entry, network)
    const isSecure = this.#tcpPort === undefined && edge.httpsPort > 0
    const secureUrl = isSecure ? new URL(`https://${host}:${edge.httpsPort}/`).href : undefined
    if (this.#options.json) return printJson({ ...this.#kind, name, url, secureUrl, edge: edge.address })
    for (const address of [secureUrl, url]) if (address) terminal.line(`  ${terminal.paint('cyan', address)}`)
    if (!works) printWarning(`port ${this.#options.port} fails its check, so the name is not in DNS yet`)
  }
}
