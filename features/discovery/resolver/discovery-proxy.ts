// The discovery proxy of `inxt resolver`: services of the networks of this machine, below the domains that
// `inxt discovery enable` chose.

import { join } from 'node:path'
import type { EdgeEndpoint } from '../../../base/io/edge-client.ts'
import type { Log } from '../../../base/io/log.ts'
import { serviceFolder } from '../client/settings-folder.ts'
import { proxyFileName, startProxy } from '../service/io/discovery-proxy.ts'

/** Edges that are tried for a registration. */
const edgesMax = 8

export function startResolverProxy(edges: () => readonly EdgeEndpoint[], log: Log): AsyncDisposable {
  return startProxy({
    file: join(serviceFolder(), proxyFileName),
    // Most resolvers show no network and need not load this.
    identity: async () => (await import('../client/machine-key.ts')).openMachineKey(),
    edge: () => undefined,
    isTied: false,
    async submit(record) {
      const { sendRecord } = await import('../client/edge-requests.ts')
      await sendRecord(edges().slice(0, edgesMax), record)
    },
    log,
  })
}
