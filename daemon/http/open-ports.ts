// Opens the HTTP, HTTPS and HTTP/3 ports of an edge, whose connections go to the workers.

import { listenOnAll } from '../../base/io/wildcard-listeners.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import { httpAddresses, webServerLimits } from './behind-web-server.ts'
import { HttpListeners } from './http-listeners.ts'
import type { HttpSources } from './http-sources.ts'

export async function openPorts(
  context: EdgeContext,
  { edge, traffic }: Pick<HttpSources, 'edge' | 'traffic'>,
): Promise<void> {
  const { certificates, gateway, health, workers, services } = edge
  const { settings, stack } = context
  // The threads end after the listeners and the background work of functions, and before the parts that they use.
  stack.use(workers)
  stack.defer(() => services.functions?.drain())
  const listeners = new HttpListeners(context, options =>
    workers.serve({
      ...options,
      limits: { ...options.limits, cookielessHost: settings['edge.suffix'] },
      identity: edge.network.overlay.key,
    }),
  )
  context.onReload(() => listeners.applySettings())
  const secure = certificates && {
    certificates: gateway?.beside(certificates) ?? certificates,
    onHandshake: traffic.onRoundTrip,
  }
  const openPort = async (port: number, tls?: typeof secure): Promise<void> => {
    const limits = webServerLimits(settings, tls !== undefined)
    const open = async (address: string) => void (await listeners.open({ address, port }, tls, limits))
    stack.use(await listenOnAll(httpAddresses(settings), open, context.log, { bindsWildcards: true }))
  }
  await openPort(settings['http.port'])
  if (secure !== undefined && settings['http.tlsPort'] !== 0) await openPort(settings['http.tlsPort'], secure)
  if (secure !== undefined && settings['http.behind'] === 'caddy') {
    const { serveCertificatesToCaddy } = await import('./caddy-certificates.ts')
    await serveCertificatesToCaddy(context, secure.certificates)
  }
  await listeners.openHttp3(isRunning => health.setHttp3(isRunning))
}
