// Connects service discovery to the local resolver: it answers for services, and publishes those of its networks.

import { Fault, isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { Log } from '../../base/io/log.ts'
import type { SiteServices } from '../../local-resolver/registry-answers.ts'
import { discoveryApi } from './api.ts'

const recordsMs = 2000
/** Number of edges tried in sequence for a site's services. */
const edgesAsked = 3

export async function start(edges: () => readonly EdgeEndpoint[], log: Log): Promise<AsyncDisposable> {
  return (await import('./resolver/discovery-proxy.ts')).startResolverProxy(edges, log)
}

/** Most people ask for no services, and the check of signatures needs memory. */
export function siteServices(edges: () => readonly EdgeEndpoint[]): SiteServices {
  const request = (site: string) => readRegistrations(edges(), site)
  let loaded: SiteServices | undefined
  return {
    async load(site, publishers) {
      const { createSiteServices } = await import('./resolver/site-services.ts')
      loaded ??= createSiteServices({ request, now: realClock.now, wallNow: Date.now })
      await loaded.load(site, publishers)
    },
    service: (...name) => loaded?.service(...name),
  }
}

/** Reads from the nearest edge that answers. Throws Fault `net/unreachable`. */
async function readRegistrations(
  edges: readonly EdgeEndpoint[],
  site: string,
): Promise<readonly Uint8Array[]> {
  let failure: unknown = new Fault('net/unreachable', 'no edge answers')
  for (const edge of edges.slice(0, edgesAsked)) {
    try {
      const call = { params: { domain: site }, query: { records: 'all' }, timeoutMs: recordsMs }
      const { records = [] } = await callEdge(edge, discoveryApi.services, call)
      return records.map(text => Buffer.from(text, 'base64url'))
    } catch (error) {
      if (!isFault(error)) throw error
      failure = error
    }
  }
  throw failure
}
