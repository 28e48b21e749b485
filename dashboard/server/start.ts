// Starts the server of the dashboard.

import type { ListenAddress } from '../../base/io/listen.ts'
import { createLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import type { Network } from '../../client/network/network-profile.ts'
import { type HttpServer, serveHttp } from '../../edge/io/server.ts'
import { createDashboard } from './dashboard-api.ts'
import type { DashboardOptions } from './dashboard-options.ts'
import { readPageFiles } from './page-files.ts'

/** Faults: net/port-taken, state/broken without the built page. */
export async function startDashboard(
  at: ListenAddress,
  findNetwork: () => Promise<Network>,
  options: DashboardOptions,
): Promise<Pick<HttpServer, 'port' | 'close'>> {
  const dashboard = createDashboard(findNetwork, options, await readPageFiles())
  const log = createLog({ name: 'dashboard', level: 'error' })
  // Browsers also send the cookies of every other port of localhost.
  const limits = { cookielessHost: '*' }
  const server = await serveHttp({ ...at, ingress: dashboard.handler, log, meter: createMeter(), limits })
  return {
    port: server.port,
    async close(deadlineMs) {
      await server.close(deadlineMs)
      await dashboard[Symbol.asyncDispose]()
    },
  }
}
