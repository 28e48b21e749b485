// The values of sites for programs that speak the Redis protocol.

import { isFault } from '../../../base/fault.ts'
import type { Host } from '../../host.ts'
import { decodePassword } from '../redis-password.ts'
import type { ReplicatedValues } from '../replicated-values.ts'
import { serveRedis } from './redis-server.ts'

/** A port that is in use is logged: it may belong to a Redis of the machine. */
export async function openRedis(host: Host, values: ReplicatedValues): Promise<void> {
  const { settings, log, stack, usage, sites, certificates, date } = host
  const port = settings['redis.port']
  if (port === 0) return
  const isPublisher = (site: string, signer: string) => sites.publishersOf(site)?.includes(signer) === true
  for (const address of host.addresses.listening) {
    try {
      const server = await serveRedis(
        { address, port },
        {
          values,
          spaceOf: site => host.tenures.keyOf(site),
          now: date,
          certificateFor: async name => certificates?.find(name),
          onCommand: site => usage.add({ service: 'cache', site, unit: 'requests', amount: 1 }),
          authenticate(site, password) {
            const found = decodePassword(site, password)
            const isValid = (): boolean =>
              found !== undefined && found.untilAt > date() && isPublisher(site, found.signer)
            return isValid() ? isValid : undefined
          },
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
