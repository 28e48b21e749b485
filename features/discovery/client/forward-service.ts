// Registers a server behind a router. Two edges forward its clients through tunnels.

import { createHash } from 'node:crypto'
import { targetOf } from '../../../base/api/route.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { requireSocketPath } from '../../../base/io/socket-path.ts'
import { withRegisteredEdges } from '../../../client/edges/registry-from-edges.ts'
import type { Network, NetworkEdge } from '../../../client/network/network-profile.ts'
import { hostLabelOf } from '../../../resolver/zone/dns-sd-records.ts'
import { probeServer } from '../../../services/health/io/probe-server.ts'
import { discoveryApi, originTunnelName, originType, tcpTunnelName } from '../api.ts'
import { heartbeatMs } from '../service/instance-targets.ts'
import { beats } from '../service/tunnel-heartbeat.ts'
import { type NearestEdge, nearestEdge } from './edge-requests.ts'
import { carryRequests } from './edge-tunnel.ts'
import { type Keeping, keepRegistered, localCheck, warnOfHealth } from './keep-registered.ts'
import { LocalService, type ServiceAddress } from './local-service.ts'
import { openMachineKey } from './machine-key.ts'
import { typeOf } from './registered-services.ts'
import type { Offer, ServiceKind } from './registrar.ts'
import {
  addressOf,
  awaitEdges,
  checkOf,
  describedBy,
  type OfferRequest,
  type Opened,
  openFor,
} from './registration-steps.ts'
import { type FindCarrier, trustedCarriers } from './trusted-carriers.ts'

export interface ForwardRequest extends Omit<OfferRequest, 'port'> {
  /** Port that the service listens on. Required unless `socket` is given. */
  readonly port?: number | undefined
  /** Path of the service's Unix socket, in place of `host` and `port`. */
  readonly socket?: string | undefined
  /** How long a client waits while the service accepts no connection, up to a minute. By default it fails at once. */
  readonly restartWaitMs?: number | undefined
  /** Host that the service listens on. Defaults to `localhost`. */
  readonly host?: string | undefined
  /** Port at the edges, for a service that is not a web server. By default derived from the name. */
  readonly edgePort?: number | undefined
  readonly signal: AbortSignal
  /** Receives the address of each edge that begins or resumes forwarding. */
  readonly onEdge?: (address: string) => void
  /** Called once, when the first edge starts forwarding. */
  readonly onOpen?: (service: ForwardedService) => void
}

export interface ForwardedService extends ServiceKind {
  readonly name: string
  readonly url: string
  readonly secureUrl: string | undefined
  readonly edge: string
}

const webType = '_http._tcp'
const edgesWanted = 2
const retryMs = 2000
/** How often a tunnel with one edge looks for a second. */
const searchMs = 30_000
/** Delay before a lost edge is retried; shorter if there is no other edge. */
const avoidMs = 60_000
/** Each check of an open port reaches the service as an empty connection. */
const portCheckMs = 30_000
const restartWaitMsMax = 60_000
const portCheck = { protocol: 'tcp', timeoutS: 2 } as const
/** Edges open these ports by default (`discovery.tcpPorts`). */
const ports = { first: 21_000, count: 1000 }

/** Lets two edges forward clients until `signal` aborts, and replaces a lost edge. Faults as `registerService`. */
export async function forwardService(request: ForwardRequest): Promise<void> {
  const { name } = request
  const label = hostLabelOf(name)
  if (label === undefined)
    throw new Fault('input/invalid', `${JSON.stringify(name)} cannot be part of a host name`)
  if (!typeOf(request.type).endsWith('._tcp'))
    throw new Fault('input/invalid', `--through-edge carries TCP, and not ${request.type}`)
  if (typeOf(request.type) === originType && request.allow?.length)
    throw new Fault('input/invalid', '--allow does not apply to an origin', {
      hint: 'The rules of its site decide who may visit: see `inxt rule add --help`.',
    })
  if ((request.restartWaitMs ?? 0) > restartWaitMsMax)
    throw new Fault('input/invalid', `--restart-wait must be ${restartWaitMsMax / 1000}s or less`)
  const local = localEndOf(request)
  const opened = await openFor(request)
  const isOrigin = typeOf(request.type) === originType
  if (isOrigin) await opened.registrar.admit(opened.domain)
  const findCarrier = isOrigin ? await trustedCarriers(request, opened.domain) : undefined
  const nearest = (await findCarrier?.(opened.edges, opened.domain)) ?? opened.nearest
  if (request.signal.aborted) return
  const way = { ...opened, nearest, findCarrier: findCarrier ?? nearestEdge }
  await new Tunnel(name, `${label}.${opened.domain}`, request, way, local).run()
}

function localAddressOf({ host, port, socket }: ForwardRequest): ServiceAddress {
  if (socket === undefined && port !== undefined) return { host: host ?? 'localhost', port }
  if (socket !== undefined && (port ?? host) === undefined) return { path: requireSocketPath(socket) }
  throw new Fault('input/invalid', 'a tunnel needs either --port, or --socket without --port and --host')
}

function localEndOf(request: ForwardRequest) {
  const at = localAddressOf(request)
  const target = new LocalService(at, request.restartWaitMs)
  const text = checkOf(request.check ?? 'tcp')
  const server =
    'path' in at
      ? { address: 'localhost', port: text.startsWith('https') ? 443 : 80, socketPath: at.path }
      : { address: at.host, port: at.port }
  const name = 'path' in at ? `the socket ${at.path}` : `port ${at.port}`
  return { target, name, check: target.tolerant(localCheck(text, server)) }
}

type LocalEnd = ReturnType<typeof localEndOf>
type Way = Opened & { readonly findCarrier: FindCarrier }

class Tunnel {
  readonly #name: string
  readonly #host: string
  readonly #request: ForwardRequest
  readonly #opened: Way
  readonly #local: LocalEnd
  readonly #kind: ServiceKind
  /** Undefined for a web server, which shares the edges' ports. */
  readonly #tcpPort: number | undefined
  readonly #ended: AbortSignal
  /** Each promise resolves when its edge is lost. */
  readonly #carrying = new Map<string, Promise<void>>()
  readonly #lostAt = new Map<string, number>()
  /** Edges whose public port does not answer. */
  readonly #blocked = new Set<string>()
  readonly #onFailing: Keeping['onFailing']
  #network: Network
  #isInMaintenance: boolean
  #hasRegistered = false
  #isShown = false
  #failure: string | undefined

  constructor(name: string, host: string, request: ForwardRequest, opened: Way, local: LocalEnd) {
    this.#name = name
    this.#host = host
    this.#request = request
    this.#opened = opened
    this.#local = local
    this.#network = opened.network
    this.#isInMaintenance = request.maintenance ?? false
    this.#ended = request.signal
    this.#onFailing = warnOfHealth(request)
    this.#kind = { domain: opened.domain, type: typeOf(request.type) }
    const usual = ports.first + (createHash('sha256').update(host).digest().readUInt32BE() % ports.count)
    this.#tcpPort = [webType, originType].includes(this.#kind.type) ? undefined : (request.edgePort ?? usual)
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
    this.#network = (await withRegisteredEdges(this.#network).catch(withoutFault)) ?? this.#network
    const { edges } = this.#network
    const free = edges.filter(({ address }) => !this.#carrying.has(address))
    const fresh = free.filter(
      ({ address }) => performance.now() > (this.#lostAt.get(address) ?? -avoidMs) + avoidMs,
    )
    const nearestOf = (asked: NetworkEdge[]) =>
      this.#opened.findCarrier(asked, this.#kind.domain).catch(withoutFault)
    // The edges that were never lost may all be down.
    return (await nearestOf(fresh)) ?? (this.#carrying.size === 0 ? nearestOf(free) : undefined)
  }

  /** Registers the service at the address of an edge, and starts its tunnel. */
  async #add({ edge, answer }: NearestEdge): Promise<void> {
    const { registrar } = this.#opened
    const request = this.#request
    const { leaseMs = heartbeatMs } = request
    const isTcp = this.#tcpPort !== undefined
    const web = this.#kind.type === originType ? originTunnelName(this.#host) : this.#host
    const host = isTcp ? tcpTunnelName(this.#host, this.#tcpPort) : web
    const { target, check } = this.#local
    const works = (await check?.()) ?? true
    // The registration at another edge has another key, and must not end a maintenance.
    if (this.#hasRegistered || !request.maintenance)
      this.#isInMaintenance =
        (await registrar.isInMaintenance(this.#kind, this.#name)) ?? this.#isInMaintenance
    const offer: Offer = {
      ...describedBy(request),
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
    const until = AbortSignal.any([this.#ended, lost.signal])
    let hasOpened = false
    const usualBeat = isTcp && !check ? beats.portUnchecked : beats.alive
    const carried = {
      identity: await openMachineKey(),
      host,
      target,
      isTcp,
      edge: { ...edge, peer: answer.edge },
      beat: () => (this.#blocked.has(edge.address) ? beats.portBlocked : usualBeat),
      onOpen: () => {
        if (isTcp && check && !hasOpened) void this.#watchPort(edge, offer.port, until)
        hasOpened = true
        void this.#report(edge, works)
      },
      onInterrupted: () =>
        request.onWarning?.(`lost the connection to the edge ${edge.address}; reconnecting`),
    }
    const onState = (state: Offer['state']): void => {
      this.#isInMaintenance = state === 'maintenance'
    }
    const carry = async (): Promise<void> => {
      const keeping = keepRegistered(
        registrar,
        this.#kind,
        offer,
        { leaseMs, check, record, onFailing: this.#onFailing, onState },
        until,
      )
      this.#failure = await carryRequests(carried, this.#ended)
      const loss = hasOpened ? 'is lost' : 'does not forward the service'
      lost.abort()
      this.#lostAt.set(edge.address, performance.now())
      if (!this.#ended.aborted)
        this.#request.onWarning?.(`the edge ${edge.address} ${loss}: ${this.#failure}`)
      // The lease expires soon if no edge can be reached.
      await keeping.catch(withoutFault)
      this.#carrying.delete(edge.address)
    }
    this.#carrying.set(edge.address, carry())
  }

  /** Connects to the public port from here, because an edge's own connections pass its firewall. */
  async #watchPort(edge: NetworkEdge, port: number, until: AbortSignal): Promise<void> {
    const { address } = edge
    const answers = async () => (await probeServer({ address, port }, portCheck)).state !== 'failing'
    const isEdgeUp = () => nearestEdge([edge], this.#kind.domain).catch(withoutFault)
    while (!until.aborted) {
      if (await answers()) {
        if (this.#blocked.delete(address))
          this.#request.onWarning?.(`port ${port} of the edge ${address} answers now`)
      } else if (!this.#blocked.has(address) && (await isEdgeUp()) && !(await answers())) {
        this.#blocked.add(address)
        this.#request.onWarning?.(
          `port ${port} of the edge ${address} does not answer this machine: open it in the edge's firewall`,
        )
      }
      await delay(this.#blocked.has(address) ? retryMs : portCheckMs, until)
    }
  }

  async #report(edge: NetworkEdge, works: boolean): Promise<void> {
    const { edges, network } = this.#opened
    const name = this.#name
    const isFirst = !this.#isShown
    this.#isShown = true
    if (isFirst) await awaitEdges(edges, this.#kind, name, false, this.#opened.query)
    this.#request.onEdge?.(edge.address)
    if (!isFirst) return
    const host = `${this.#host}.${network.suffix}`
    const url = addressOf({ ...this.#kind, name, host, port: this.#tcpPort ?? edge.httpPort }, network)
    const isSecure = this.#kind.type === webType && edge.httpsPort > 0
    const secureUrl = isSecure ? new URL(`https://${host}:${edge.httpsPort}/`).href : undefined
    this.#request.onOpen?.({ ...this.#kind, name, url, secureUrl, edge: edge.address })
    if (!works)
      this.#request.onWarning?.(
        `${this.#local.name} fails its health check, so this machine gets no clients yet`,
      )
  }
}
