// Finds out whether an edge serves visitors, for the health check of a container and the readiness probe of a pod.

import { type EdgeStatus, probePath } from '../../base/api/edge.ts'
import { ProbeClient } from '../../client/checks/probe-client.ts'
import type { Settings } from '../../config/all-settings.ts'
import { overlayListenAddress } from '../edge-context.ts'

/** Returns what keeps visitors away. A network has no certificate before its delegation, which is no fault. */
export async function findVisitorProblem(
  settings: Settings,
  status: EdgeStatus,
): Promise<string | undefined> {
  if (!status.serving.includes(settings['edge.address'])) return 'DNS does not list this edge'
  const browserPorts = { http: settings['http.port'], https: settings['http.tlsPort'] }
  const client = new ProbeClient(settings['edge.suffix'], () => ({
    address: overlayListenAddress(settings),
    browserPorts,
  }))
  if (typeof (await client.getPlainly(client.neutralHost, probePath, {})) === 'string') return 'HTTP fails'
  if ((await client.tlsPort()) !== 'open') return 'HTTPS fails'
  if (browserPorts.https === 0 || status.certificates.held === 0) return undefined
  const reply = await client.getSecurely(client.neutralHost, probePath, {})
  return typeof reply === 'object' ? undefined : 'HTTPS fails'
}
