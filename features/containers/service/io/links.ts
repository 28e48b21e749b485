// The ways out of the network of an application: to the store of its name, and to its owner's other applications.
//
// Each way is a port at an address of the application's bridge. The forwarder there (port-forwarder.ts) passes its
// connections on to the edge (forwarder-control.ts).

import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { Fault, isFault } from '../../../../base/fault.ts'
import type { Host } from '../../../../services/host.ts'
import type { RouteSources } from '../app-routes.ts'
import type { FullService } from '../sealed-services.ts'
import { connectLocally, connectToApplication } from './application-channel.ts'
import type { Internet } from './internet-proxy.ts'

export interface Links {
  /** Serves a Redis client. With `site`, the client uses that site's store without a password. */
  acceptCacheClient(socket: Socket, site: string | undefined): void
  /** Connects one application to the ingress of another one. Faults: access/denied, app/failed, net/unreachable. */
  connect(from: string, to: string): Promise<Duplex>
}

/** Egress from an application's network. */
export interface Outside {
  /** Undefined if applications get no HTTP proxy. */
  readonly internet: Internet | undefined
  /** Undefined if applications may not open direct connections. */
  readonly outgoing: Outgoing | undefined
  readonly links: Links
}

export interface Outgoing {
  readonly permits: (address: string) => boolean
  /** Returns how to connect if an edge serves sites at this address and port. */
  readonly routeToSites?: (
    address: string,
    port: number,
  ) => { host: string; port?: number; localAddress?: string } | undefined
  /** Returns addresses in the form of `dns.getServers`. */
  readonly nameServers: () => readonly string[]
}

export interface WayOut {
  readonly address: string
  readonly port: number
  /** Whether each datagram is forwarded as a connection with one DNS message (dns-frames.ts). */
  readonly isUdp?: boolean
  readonly accept: (socket: Socket) => void
}

const redisPort = 6379
const httpPort = 80

/** Returns the outbound links with their host names. */
export function linksOf(
  name: string,
  services: readonly Pick<FullService, 'externalLinks'>[],
  links: Links,
  linkAddress: (index: number) => string,
): (WayOut & { readonly names: readonly string[] })[] {
  const cache = (host: string, site: string | undefined) => ({
    names: [host],
    port: redisPort,
    accept: (socket: Socket) => links.acceptCacheClient(socket, site),
  })
  const linked = Map.groupBy(
    services.flatMap(({ externalLinks = [] }) => externalLinks),
    ({ application }) => application,
  )
  const applications = [...linked].map(([to, all]) => ({
    names: [...new Set(all.map(({ alias }) => alias))],
    port: httpPort,
    accept: (socket: Socket) => void join(socket, links.connect(name, to)),
  }))
  // ICANN reserves `internal` for private networks.
  return [cache('cache.internal', name), cache('edge.internal', undefined), ...applications].map(
    (way, i) => ({
      ...way,
      address: linkAddress(i),
    }),
  )
}

/** Connects to the nearest machine that runs `to`, if both have the same owner or team and `to` accepts the caller. */
export async function connectApplications(
  host: Host,
  { checkCaller, find, states, socketOf }: Pick<RouteSources, 'checkCaller' | 'find' | 'states' | 'socketOf'>,
  from: string,
  to: string,
): Promise<Duplex> {
  const { sites, peers, settings } = host
  const connectMs = settings['origin.connectMs']
  if (!sites.belongTogether(from, to))
    throw new Fault('access/denied', `${to} does not belong to the owner of ${from}`)
  const asker = { signal: AbortSignal.timeout(connectMs) }
  const application = (await find(to, asker))?.application
  if (application === undefined) throw new Fault('app/failed', `there is no application ${to}`)
  const refusal = await checkCaller({ site: from, target: to }, application, asker)
  if (refusal !== undefined) throw new Fault('access/denied', refusal)
  const socket = socketOf(to)
  if (socket !== undefined) return connectLocally(socket)
  const { machines } = application
  const running = () =>
    peers.members().filter(({ peer }) => machines.includes(peer) && states.stateOf(to, peer) === 'running')
  const refreshed = states.refresh(to, machines)
  if (running().length === 0) await refreshed
  const [nearest] = peers.nearest(running(), 1)
  if (nearest === undefined) throw new Fault('app/failed', `no machine runs ${to} at the moment`)
  // No other machine is tried, so nothing is gained by waiting for this one to accept.
  return connectToApplication(host, nearest.peer, to, connectMs, { isEager: true })
}

async function join(socket: Socket, connecting: Promise<Duplex>): Promise<void> {
  try {
    const other = await connecting
    other.on('error', error => (isFault(error) ? refuse(socket.unpipe(), error) : socket.destroy()))
    if (socket.destroyed) return void other.destroy()
    socket
      .on('close', () => other.destroy())
      .pipe(other)
      .pipe(socket)
  } catch (error) {
    refuse(socket, error as Error)
  }
}

function refuse(socket: Socket, { message }: Error): void {
  const text = `${message}\n`
  const head = `HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: ${Buffer.byteLength(text)}`
  socket.resume().end(`${head}\r\n\r\n${text}`)
}
