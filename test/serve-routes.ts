// Serves routes as an edge does, without the rest of an edge.

import type { KeyObject } from 'node:crypto'
import { silentLog } from '../base/io/log.ts'
import { createMeter } from '../base/meter.ts'
import type { Content, Routes } from '../edge/dependencies.ts'
import { createIngress } from '../edge/ingress.ts'
import { serveHttp } from '../edge/io/server.ts'

export async function serveRoutes(
  routes: Routes,
  at: { readonly address: string; readonly port: number; readonly identity: KeyObject },
  stack: AsyncDisposableStack,
): Promise<number> {
  const [meter, sites] = [createMeter(), { find: () => 'unknown' as const }]
  const ingress = createIngress({
    suffixes: ['inxt'],
    ownHosts: [at.address],
    routes,
    meter,
    sites,
    content: {} as Content,
  })
  const server = await serveHttp({ ...at, ingress, log: silentLog, meter })
  stack.defer(() => server.close(0))
  return server.port
}
