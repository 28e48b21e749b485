// Has a home router forward the ports of the edge: by NAT-PMP (RFC 6886) if the router answers, otherwise by UPnP.
//
// The same port must be free on both sides, because the registry has one number for each. If the router refuses, the
// edge still runs, and DNS does not name it while other edges cannot reach it.

import { readFile } from 'node:fs/promises'
import type { Gateway } from '@achingbrain/nat-port-mapper'
import { addressTowards } from '../../base/io/source-address.ts'
import { publicPorts } from '../../config/public-ports.ts'
import { type EdgeContext, overlayListenAddress } from '../../services/edge-context.ts'
import { findUpnpRouter, type UpnpRouter } from './upnp.ts'

const pmpTimeoutMs = 3_000
const searchTimeoutMs = 8_000
const mapTimeoutMs = 5_000

interface MappedPort {
  readonly port: number
  readonly protocol: 'tcp' | 'udp'
}

/** Returns the router of the default route in /proc/net/route, whose addresses are little-endian hexadecimal. */
export function defaultGateway(routes: string): string | undefined {
  const row = routes.split('\n').map(line => line.split('\t'))
  const [, , gateway] =
    row.find(([, destination, gateway]) => destination === '00000000' && gateway !== '00000000') ?? []
  return gateway && [...Buffer.from(gateway, 'hex')].reverse().join('.')
}

async function findRouter(
  address: string | undefined,
  localAddress: string,
): Promise<Gateway | UpnpRouter | undefined> {
  const { pmpNat } = await import('@achingbrain/nat-port-mapper')
  if (address !== undefined) {
    const router = pmpNat(address)
    try {
      await router.externalIp({ signal: AbortSignal.timeout(pmpTimeoutMs) })
      return router
    } catch {
      await router.stop().catch(() => {})
    }
  }
  return findUpnpRouter(localAddress, AbortSignal.timeout(searchTimeoutMs))
}

/** Returns the ports that the router did not map. */
export async function mapPorts(
  router: Pick<Gateway, 'map'> | Pick<UpnpRouter, 'map'>,
  host: string,
  ports: readonly MappedPort[],
): Promise<MappedPort[]> {
  const refused: MappedPort[] = []
  for (const { port, protocol } of ports) {
    const options = { externalPort: port, protocol, signal: AbortSignal.timeout(mapTimeoutMs) } as const
    const mapped = await router.map(port, host, options).catch(() => undefined)
    if (mapped?.externalPort !== port) refused.push({ port, protocol })
  }
  return refused
}

/**
 * Does nothing unless `edge.mapPorts` is on. Returns false if the router does not forward the port of HTTP. Never
 * rejects.
 */
export async function openPortMapping({ settings, log, stack }: EdgeContext): Promise<boolean> {
  if (settings['edge.mapPorts'] === 'off') return true
  const address = defaultGateway(await readFile('/proc/self/net/route', 'utf8').catch(() => ''))
  const listenAddress = overlayListenAddress(settings)
  const isAny = listenAddress === '0.0.0.0' && address !== undefined
  const localAddress = (isAny && (await addressTowards(address))) || listenAddress
  const router = await findRouter(address, localAddress)
  if (router === undefined) {
    log.error('no router answers NAT-PMP or UPnP: configure port forwarding manually')
    return false
  }
  stack.defer(() => router.stop().catch(() => {}))
  const { httpPort, httpsPort } = publicPorts(settings)
  const tcp = [settings['dns.port'], httpPort, httpsPort, settings['overlay.port']]
  const udp = [settings['dns.port'], settings['overlay.port']]
  const ports = [
    ...tcp.filter(port => port !== 0).map(port => ({ port, protocol: 'tcp' as const })),
    ...udp.map(port => ({ port, protocol: 'udp' as const })),
  ]
  const refused = await mapPorts(router, localAddress, ports)
  const external = await router
    .externalIp({ signal: AbortSignal.timeout(mapTimeoutMs) })
    .catch(() => undefined)
  if (refused.length > 0) {
    const what = refused.map(({ port, protocol }) => `${port}/${protocol}`).join(', ')
    log.error({ router: router.host, ports: what }, 'the router does not forward all ports')
  } else log.info({ router: router.host, external }, 'the router forwards the ports of this edge')
  if (external !== undefined && external !== settings['edge.address'])
    log.warn(
      { external, address: settings['edge.address'] },
      'the address of the router differs from edge.address',
    )
  return refused.every(({ port }) => port !== httpPort)
}
