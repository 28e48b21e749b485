// The dashboards of an edge, on its admin interface and at the suffix. Both load on demand, because wallets and
// contracts take memory that edges without a visitor do not need.

import type { CheckResult } from '../../client/checks/check-result.ts'
import { type EdgeOptions, edgeAccount } from '../../client/server/edge-settings.ts'
import { ownEdgeOf } from '../../client/server/own-edge.ts'
import type { Settings } from '../../config/all-settings.ts'
import { publicPorts } from '../../config/public-ports.ts'
import type { Dashboard } from './dashboard-api.ts'
import { TeamProcess } from './team-process.ts'

/** Faults as `readPageFiles` and `createDashboard`. */
export function dashboardOfEdge(
  edge: EdgeOptions & { data: string },
  settings: Settings,
  checkServer: (server: EdgeOptions) => Promise<CheckResult[]>,
): Dashboard {
  const { data, config, preset, set } = edge
  const self = {
    number: 1,
    address: settings['edge.address'],
    dnsPort: settings['dns.port'],
    pid: 0,
    ...publicPorts(settings),
    overlayPort: 0,
  }
  const server = { data, preset, set, ...(config !== undefined && { config }) }
  const options = {
    ...edgeAccount(data, settings),
    knownEdges: [self],
    roots: settings['domains.roots'],
    servers: [{ address: self.address, options: server, check: () => checkServer(server) }],
  }
  const open = async (): Promise<Dashboard> => {
    const [{ findEdges }, { createDashboard }, { readPageFiles }] = await Promise.all([
      import('../../client/io/find-network.ts'),
      import('./dashboard-api.ts'),
      import('./page-files.ts'),
    ])
    return createDashboard(() => findEdges(options), options, await readPageFiles())
  }
  let opened: Promise<Dashboard> | undefined
  const team = new TeamProcess({ ...options, servers: [], isTeamAddress: true, ownEdge: ownEdgeOf(settings) })
  return {
    forTeam: request => team.answer(request),
    async handler(request) {
      opened ??= open()
      opened.catch(() => (opened = undefined))
      return (await opened).handler(request)
    },
    async [Symbol.asyncDispose]() {
      team.stop()
      await (await opened?.catch(() => undefined))?.[Symbol.asyncDispose]()
    },
  }
}
