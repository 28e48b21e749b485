// Connects service discovery to an edge. Its records exist before the zones, and its tunnels serve as origins after.

import type { EdgeParts } from '../../services/feature.ts'
import type { Host, Service } from '../../services/host.ts'
import { type DiscoveryService, openDiscovery } from './service/discovery.ts'
import { openTunnelOrigins } from './service/io/tunnel-origins.ts'

export { openDiscovery }

export async function open(host: Host, { opened }: EdgeParts): Promise<Service> {
  const discovery = opened['discovery'] as DiscoveryService
  return { ...discovery, ...openTunnelOrigins(host, discovery.carriers) }
}
