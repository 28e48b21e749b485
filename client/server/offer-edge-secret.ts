// Lets a command on a server read the details of its edge's status, if the user may read the data folder.

import { resolve } from 'node:path'
import { edgeApi } from '../../base/api/edge.ts'
import { edgeSecretFile, offerSecret } from '../../base/io/local-secret.ts'
import type { Settings } from '../../config/all-settings.ts'
import { isThisMachine } from '../../resolver/io/allowed-clients.ts'
import { healthApi } from '../../services/health/api/health.ts'
import { smokeTestApi } from '../../services/publish/api/smoke-test.ts'

const paths = [edgeApi.status.path, smokeTestApi.visitsOfEdge.path, healthApi.tryOrigins.path]

export function offerEdgeSecret(data: string, settings: Settings): void {
  const listening = settings['edge.listen'].split(',')
  // Commands call an edge that listens on several addresses at 0.0.0.0 or 127.0.0.1.
  const isAtSeveral = listening.length > 1 || listening.includes('0.0.0.0')
  const addresses = [settings['edge.address'], ...listening, ...(isAtSeveral ? ['0.0.0.0', '127.0.0.1'] : [])]
  for (const address of addresses) offerEdgeSecretAt(data, { address, httpPort: settings['http.port'] })
}

/** Does nothing for the address of another machine, such as a router or a load balancer. */
export function offerEdgeSecretAt(
  data: string,
  { address, httpPort }: { readonly address: string; readonly httpPort: number },
): void {
  if (address === '0.0.0.0' || isThisMachine(address))
    offerSecret({ address, httpPort, files: [resolve(data, edgeSecretFile)], paths })
}
