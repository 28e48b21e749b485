// Finds out whether an edge serves visitors, for the health check of a container and the readiness probe of a pod.

import { type EdgeStatus, probePath } from '../../base/api/edge.ts'
import { ProbeClient } from '../../client/checks/probe-client.ts'
import type { Settings } from '../../config/all-settings.ts'
import { ownEndpoint } from '../../config/listen-addresses.ts'

/** Returns why visitors cannot be served. A missing certificate does not count before the network is delegated. */
export async function findVisitorProblem(
  settings: Settings,
  { serving, certificates }: Pick<EdgeStatus, 'serving' | 'certificates'>,
  isRegistered: boolean,
): Promise<string | undefined> {
  // The first pod of a cold start may be on another node. It can register that address only when the others run, and
  // Kubernetes starts them only when it is ready.
  const waitsForOthers = isRegistered && serving.length === 0
  if (!serving.includes(settings['edge.address']) && !waitsForOthers) return 'DNS does not list this edge'
  // If this machine is among the trusted proxies, the edge refuses its connections without a PROXY header.
  if (settings['http.proxyProtocol'] === 'on') return undefined
  const { address, httpPort } = ownEndpoint(settings)
  const browserPorts = { http: httpPort, https: settings['http.tlsPort'] }
  const client = new ProbeClient(settings['edge.suffix'], () => ({ address, browserPorts }))
  if (typeof (await client.getPlainly(client.neutralHost, probePath, {})) === 'string') return 'HTTP fails'
  if ((await client.tlsPort()) !== 'open') return 'HTTPS fails'
  if (browserPorts.https === 0 || certificates.held === 0) return undefined
  const reply = await client.getSecurely(client.neutralHost, probePath, {})
  return typeof reply === 'object' ? undefined : 'HTTPS fails'
}
