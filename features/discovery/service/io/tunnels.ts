// Carries requests to services of machines behind routers, which keep connections to this edge open for them.
//
//   visitor ─► edge ─► waiting connection ◄─ `inxt service register --through-edge` ─► local server
//
// A machine may do so for a name that it has registered, with the permission of the site's owner. The connections are
// those of services/io/secure-socket.ts: only the machine and this edge can read them.

import { Fault } from '../../../../base/fault.ts'
import { createOrigin } from '../../../../edge/io/origin/origin-client.ts'
import { tunnelOver } from '../../../../edge/io/origin/websocket-tunnel.ts'
import { forwardToOrigin, originFailed } from '../../../../edge/pipeline/forward-to-origin.ts'
import { withoutEdgeFields } from '../../../../edge/proxy/edge-fields.ts'
import { fieldValue, type IngressResponse } from '../../../../edge/semantics/message.ts'
import { serve } from '../../../../edge/serve-route.ts'
import { isAllowed } from '../../../../resolver/authoritative/access-lists.ts'
import type { BaseHost, HostedSites, Peers, Service } from '../../../../services/host.ts'
import { closeWithoutRight } from '../../../../services/io/close-without-right.ts'
import { acceptChannel, type ChannelKeys } from '../../../../services/io/secure-channel.ts'
import { acceptConnection, channelProtocol } from '../../../../services/io/secure-socket.ts'
import { discoveryApi, tcpTunnelName } from '../../api.ts'
import type { Catalogue } from '../choose-instances.ts'
import type { RegisteredInstance } from '../read-registration.ts'
import { heartbeatProtocol, isPortAsAsked } from '../tunnel-heartbeat.ts'
import { poolOf, TunnelMachines } from '../tunnel-machines.ts'
import { TcpTunnels } from './tcp-tunnels.ts'
import type { Carriers } from './tunnel-origins.ts'

/** Machines replace unused connections sooner. */
const idleMs = 600_000
/** Pools of database clients keep unused connections. */
const tcpIdleMs = 86_400_000
const cleanIntervalMs = 60_000
const waitMs = 5000

type Connection = ReturnType<typeof acceptConnection>['secure']
type Client = ReturnType<typeof createOrigin>

export function openTunnels(
  edge: BaseHost,
  registered: Catalogue['tunnelled'],
  isUnpaid: HostedSites['isUnpaid'],
): Required<Pick<Service, 'routes' | 'tunnels'>> & { readonly carriers: Carriers } {
  const { settings, stack, meter, clock } = edge
  const suffix = `.${settings['edge.suffix']}`
  const machines = new TunnelMachines<Connection>(clock.after)
  const webHosts = new Set<string>()
  const clients = new Map<string, { host: string; client: Client }>()
  const take = async (service: RegisteredInstance | undefined): Promise<Connection> =>
    (service && (await machines.take(service, waitMs))) ?? Promise.reject(notConnected())
  const clientOf = (host: string, service: RegisteredInstance): Client => {
    const client = clients.get(poolOf(service))?.client ?? openClient(host, settings, () => take(service))
    clients.set(poolOf(service), { host, client })
    return client
  }
  const accept = acceptConnections(edge.peers, registered)
  const passing = (host: string) =>
    registered(host).filter(one => one.state === 'passing' && one.edge === edge.peers.self)
  const serviceOf = (host: string, client: string) =>
    machines.choose(passing(host).filter(({ allow, site }) => isAllowed(allow, client) && !isUnpaid(site)))
  const tcp = stack.use(new TcpTunnels(edge, { serviceOf, take: service => machines.take(service, waitMs) }))
  edge.limits.watch(() => [
    {
      name: 'discovery.carriedMax',
      used: webHosts.size + [...tcp.hosts].length,
      max: settings['discovery.carriedMax'],
    },
  ])
  const open = async (host: string, authorization: string) => {
    const carried = [...webHosts, ...tcp.hosts]
    if (!carried.includes(host) && carried.length >= settings['discovery.carriedMax'])
      throw new Fault('net/limited', 'this edge has reached its limit of forwarded services')
    const { key, service } = accept(host, authorization)
    const isValid = await edge.access.require(service.signer, 'services', service.site)
    const port = registered(host).find(({ port }) => host.startsWith(tcpTunnelName('', port)))?.port
    if (port === undefined) webHosts.add(host)
    else await tcp.open(host, port)
    const { outside, secure } = acceptConnection(key, [heartbeatProtocol])
    closeWithoutRight(clock, isValid, secure)
    secure.once('secure', () => {
      if (secure.alpnProtocol) machines.addHeartbeat(service, secure, port !== undefined)
      else machines.add(service, secure)
    })
    return tunnelOver(outside, port === undefined ? idleMs : tcpIdleMs)
  }
  const removeUnused = async (): Promise<void> => {
    for (const host of tcp.hosts) if (registered(host).length === 0) await tcp.close(host)
    for (const host of webHosts) if (registered(host).length === 0) webHosts.delete(host)
    for (const [pool, { host, client }] of clients) {
      if (registered(host).some(one => poolOf(one) === pool)) continue
      clients.delete(pool)
      await client.close()
    }
  }
  edge.every(cleanIntervalMs, 'closing connections to services', removeUnused)
  stack.defer(async () => {
    await Promise.all([...clients.values()].map(({ client }) => client.close()))
  })
  const nameOf = (host: string): string => (host.endsWith(suffix) ? host.slice(0, -suffix.length) : '')
  return {
    carriers: {
      edgesOf: host => registered(host).flatMap(({ state, edge }) => (state === 'passing' ? edge : [])),
      has: host => passing(host).some(one => machines.sessionOf(one)),
      take: host => take(machines.choose(passing(host))),
    },
    tunnels: {
      hosts: () => Array.from(webHosts, name => name + suffix),
      siteOf: host => (webHosts.has(nameOf(host)) ? nameOf(host).split('.').at(-1) : undefined),
      addressesOf: host =>
        registered(nameOf(host)).flatMap(({ type, hosts }) => (type === '_http._tcp' ? hosts : [])),
      find(host, client) {
        const name = nameOf(host)
        const service = webHosts.has(name) ? (serviceOf(name, client) ?? registered(name)[0]) : undefined
        if (service === undefined) return undefined
        if (!isAllowed(service.allow, client)) return refuse('it is for clients in other networks')
        if (isUnpaid(service.site)) return refuse('its owner has no funds for this edge')
        if (service.state !== 'passing') {
          const what =
            service.state === 'critical' ? 'it does not pass its health check' : 'it is in maintenance'
          return async () => originFailed({ failure: 'busy', what })
        }
        const origin = clientOf(name, service)
        // Each failed attempt has waited for a connection already.
        const noBackoff = { backoffMs: 0, backoffMaxMs: 0, now: clock.now }
        const answer = forwardToOrigin({ origin, name: 'inxt', passesHost: true, meter, ...noBackoff })
        return async context => withoutEdgeFields(await answer(context), host, [settings['edge.suffix']])
      },
    },
    routes: serve(discoveryApi.tunnel, async ({ params: { host }, query, fields }) => {
      if (fieldValue(fields, 'upgrade')?.toLowerCase() === channelProtocol)
        return open(host, fieldValue(fields, 'authorization') ?? '')
      // The machine checks the service itself, so a slow page does not end its tunnel.
      for (const one of registered(host)) {
        const session = (query.machine ?? one.publisher) === one.publisher && machines.sessionOf(one)
        if (session && isPortAsAsked(query.port, session.lastBeat)) return { host }
      }
      throw notConnected()
    }),
  }
}

function refuse(what: string): () => Promise<IngressResponse> {
  return async () => originFailed({ failure: 'refused', what })
}

/** Accepts connections of machines that have registered the service. Faults access/denied, bytes/malformed. */
function acceptConnections(
  { self, open, verify: isValid }: Peers,
  registered: Catalogue['tunnelled'],
): (
  host: string,
  authorization: string,
) => { readonly key: Uint8Array; readonly service: RegisteredInstance } {
  return (host, authorization) => {
    const serviceOf = (peer: string) => registered(host).find(one => one.publisher === peer)
    const verify: ChannelKeys['verify'] = (peer, bytes, signature) =>
      serviceOf(peer) !== undefined && isValid(peer, bytes, signature)
    const { key, from } = acceptChannel({ self, open, verify, now: Date.now }, authorization, host)
    return { key, service: serviceOf(from)! }
  }
}

function openClient(
  host: string,
  settings: BaseHost['settings'],
  connect: () => Promise<Connection>,
): Client {
  return createOrigin({
    url: `http://${host}`,
    // Only this edge has such connections, so no other needs to know that the service is full.
    site: '',
    connectMs: waitMs,
    headMs: settings['origin.headMs'],
    idleMs: settings['origin.idleMs'],
    connect,
  })
}

const notConnected = (): Fault =>
  new Fault('net/unreachable', 'the machine of the service has no connection to this edge')
