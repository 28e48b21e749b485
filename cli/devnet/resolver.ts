// The local resolver of a devnet, so that the first try shows it. It runs in the process of the devnet, which only
// waits.

import { join } from 'node:path'
import { isFault } from '../../base/fault.ts'
import { createLog } from '../../base/io/log.ts'
import type { Network } from '../../client/network-profile.ts'
import { settingDefinitions } from '../../config/all-settings.ts'
import { type LocalResolver, startLocalResolver } from '../../daemon/resolver/io/local-resolver.ts'
import { rootAnchors } from '../../resolver/recursive/trust-chain.ts'
import { resolverNetwork } from '../commands/resolver/network-options.ts'
import type { DevnetPlan } from './plan.ts'

const cacheBytesMax = 16 * 1024 * 1024
const pagePort = 5380

/** Returns undefined if another resolver uses the port. */
export async function startDevnetResolver(
  { resolverAddress: address, resolverPort, data }: DevnetPlan,
  network: Network,
  stack: AsyncDisposableStack,
): Promise<LocalResolver | undefined> {
  const log = createLog({ name: 'resolver', level: 'error' })
  try {
    const running = await startLocalResolver({
      dot: [],
      doh: [],
      certificate: undefined,
      listen: [{ address, port: resolverPort }],
      allow: [],
      page: { address, port: pagePort },
      recursion: {
        roots: settingDefinitions['domains.roots'].default.split(','),
        serverPort: 53,
        forwards: [],
        anchors: rootAnchors,
        negativeAnchors: [],
        cacheBytesMax,
        staleMaxS: 86_400,
      },
      network: await resolverNetwork(network, stack, log),
      lists: { hosts: [], block: [], allow: [], records: [] },
      privateDomains: [],
      queryLog: 'off',
      folder: join(data, 'resolver'),
      gateway: undefined,
      cacheFile: undefined,
      log,
    })
    return stack.use(running)
  } catch (error) {
    if (!isFault(error, 'net/port-taken')) throw error
    return undefined
  }
}
