// The list of the services of an edge. CONTRIBUTING.md explains how to add one.

import { openCache } from '../services/cache/cache.ts'
import { openDiscovery } from '../services/discovery/discovery.ts'
import { openFunctions } from '../services/functions/functions.ts'
import { secretsInStore } from '../services/functions/site-secrets.ts'
import { openHandover } from '../services/handover/handover.ts'
import type { Host, Service } from '../services/host.ts'
import { openHosting } from '../services/hosting/hosting.ts'
import { openProxyService } from '../services/proxy/proxy.ts'

/** Opens all services, and combines what they add to the edge. */
export async function openServices(host: Host): Promise<Service> {
  const cache = await openCache(host, secretsInStore(host))
  const services: Service[] = [
    cache,
    openFunctions(host, cache),
    await openDiscovery(host),
    await openHosting(host, cache.acceptClient),
    openHandover(host),
    openProxyService(host),
  ]
  const routes = Object.assign({}, ...services.map(service => service.routes))
  return Object.assign({}, ...services, { routes })
}
