// The local resolver of a devnet, so that the first try shows it. It runs in the process of the devnet, which only
// waits.

import { join } from 'node:path'
import { isFault } from '../../base/fault.ts'
import { cacheFolder } from '../../base/io/environment-variables.ts'
import { listenAddressText } from '../../base/io/listen.ts'
import { createLog } from '../../base/io/log.ts'
import type { Network } from '../../client/network/network-profile.ts'
import { settingDefinitions } from '../../config/all-settings.ts'
import { LocalResolver } from '../../local-resolver/io/local-resolver.ts'
import { rootAnchors } from '../../local-resolver/recursive/trust-chain.ts'
import { testForwarders } from '../commands/resolver/beside-devnet.ts'
import { resolverNetwork } from '../commands/resolver/network-options.ts'
import { pageOf } from '../commands/resolver/resolver-page.ts'
import type { DevnetPlan } from './plan.ts'

const cacheMb = 16
const pagePort = 5380

/** Returns undefined if another resolver uses the port. */
export async function startDevnetResolver(
  { resolverAddress: address, resolverPort, data }: DevnetPlan,
  network: Network,
  stack: AsyncDisposableStack,
): Promise<LocalResolver | undefined> {
  const log = createLog({ name: 'resolver', level: 'error' })
  try {
    const [listen, page] = [resolverPort, pagePort].map(port => listenAddressText({ address, port }))
    const forward = testForwarders(network.edges)
    const running = await LocalResolver.start({
      given: { listen: [listen!], page: page!, cacheMb, forward },
      configurationFile: join(data, 'resolver', 'resolver.yaml'),
      roots: settingDefinitions['domains.roots'].default.split(','),
      serverPort: 53,
      anchors: rootAnchors,
      network: await resolverNetwork(network, stack, log),
      folder: join(data, 'resolver'),
      pageOf,
      secretFolder: cacheFolder(),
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
