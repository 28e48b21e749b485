// The values of sites for programs that speak the Redis protocol.

import { isFault } from '../../../base/fault.ts'
import type { Host } from '../../host.ts'
import { decodePassword } from '../redis-password.ts'
import type { ConnectionOptions } from './redis-connection.ts'
import { serveRedis } from './redis-server.ts'

/** A port that is in use is logged: it may belong to a Redis of the machine. */
export async function openRedis(host: Host, attach: ConnectionOptions['attach']): Promise<void> {
  const { settings, log, stack, usage, certificates } = host
  const port = settings['redis.port']
  if (port === 0) return
  for (const address of host.addresses.listening) {
    try {
      const server = await serveRedis(
        { address, port },
        {
          attach,
          spaceOf: site => host.tenures.keyOf(site),
          certificateFor: async name => certificates?.find(name),
          onCommands: (site, amount) => usage.add({ service: 'cache', site, unit: 'requests', amount }),
          authenticate: (site, password) => authenticate(host, site, password),
          onBug: error => log.error({ err: error }, 'a command of a Redis client failed because of a bug'),
        },
      )
      stack.defer(() => server.close())
    } catch (error) {
      if (!isFault(error, 'net/port-taken')) throw error
      log.warn({ what: error.message, setting: 'redis.port' }, 'this edge serves no Redis clients')
    }
  }
}

/** Returns a function that says whether the password is still valid. Fault chain/unreachable. */
export async function authenticate(
  host: Pick<Host, 'access' | 'date' | 'networkId'> & { readonly peers: Pick<Host['peers'], 'self'> },
  site: string,
  password: string,
): Promise<(() => boolean) | undefined> {
  const { access, networkId, peers, date } = host
  const found = decodePassword(site, password, { network: networkId, edge: peers.self })
  if (found === undefined || found.untilAt <= date()) return undefined
  const hasScope = await access.watchScope(site, found.signer, 'values')
  if (!hasScope()) return undefined
  const isCurrent = await access.watchGeneration(site, found.generation)
  const isValid = (): boolean => found.untilAt > date() && hasScope() && isCurrent()
  return isValid() ? isValid : undefined
}
