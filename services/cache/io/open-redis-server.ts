// The values of sites for programs that speak the Redis protocol.

import { isFault } from '../../../base/fault.ts'
import { listenAddresses, type ServiceContext } from '../../../daemon/edge-context.ts'
import type { Network } from '../../../daemon/live-network.ts'
import type { Certificates } from '../../../edge/tls/certificate-source.ts'
import { decodePassword } from '../redis-password.ts'
import type { ReplicatedValues } from '../replicated-values.ts'
import { serveRedis } from './redis-server.ts'

/** A port that is in use is logged: it may belong to a Redis of the machine. */
export async function openRedis(
  { settings, log, stack, usage }: ServiceContext,
  network: Network,
  values: ReplicatedValues,
  certificates: Certificates | undefined,
): Promise<void> {
  const port = settings['redis.port']
  if (port === 0) return
  const isPublisher = (site: string, signer: string): boolean => {
    const name = network.name(site)
    return name !== undefined && [name.owner, name.delegate].includes(signer)
  }
  for (const address of listenAddresses(settings)) {
    try {
      const server = await serveRedis(
        { address, port },
        {
          values,
          now: Date.now,
          certificateFor: async name => certificates?.find(name),
          onCommand: (site, amount) => usage.add({ service: 'cache', site, unit: 'requests', amount }),
          authenticate(site, password) {
            const found = decodePassword(site, password)
            const isValid = (): boolean =>
              found !== undefined && found.untilAt > Date.now() && isPublisher(site, found.signer)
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
