// The values of sites for programs that speak the Redis protocol.

import { isFault } from '../../../../base/fault.ts'
import { listenOnAll } from '../../../../base/io/wildcard-listeners.ts'
import { decodePassword } from '../../../../registry-contract/signed/redis-password.ts'
import type { Host } from '../../../../services/host.ts'
import type { AcceptClient } from '../../../../services/io/accept-client.ts'
import { type ConnectionOptions, RedisConnection } from './redis-connection.ts'
import { passwordCheckMs, type RedisServerOptions, serveRedis } from './redis-server.ts'

/** A port that is in use is logged: it may belong to a Redis of the machine. */
export async function openRedis(host: Host, attach: ConnectionOptions['attach']): Promise<AcceptClient> {
  const { settings, log, stack, usage, certificates } = host
  const port = settings['redis.port']
  const counts = new Map<string, number>()
  usage.onCollect(() => {
    for (const [site, amount] of counts) usage.add({ service: 'cache', site, unit: 'requests', amount })
    counts.clear()
  })
  const options: RedisServerOptions = {
    attach,
    spaceOf: site => host.tenures.keyOf(site),
    certificateFor: async name => certificates?.find(name),
    onCommands: (site, amount) => counts.set(site, (counts.get(site) ?? 0) + amount),
    authenticate: (site, password) => authenticate(host, site, password),
    onBug: error => log.error({ err: error }, 'a command of a Redis client failed because of a bug'),
  }
  const open = async (address: string): Promise<AsyncDisposable | undefined> => {
    try {
      const server = await serveRedis({ address, port }, options)
      return { [Symbol.asyncDispose]: () => server.close() }
    } catch (error) {
      if (!isFault(error, 'net/port-taken')) throw error
      log.warn({ what: error.message, setting: 'redis.port' }, 'this edge serves no Redis clients')
      return undefined
    }
  }
  if (port !== 0) stack.use(await listenOnAll(host.addresses.listening, open, log, { bindsWildcards: true }))
  return (socket, site) => {
    const client = new RedisConnection(socket, options, site)
    const timer = setInterval(() => client.checkPassword(), passwordCheckMs).unref()
    socket.once('close', () => clearInterval(timer))
  }
}

/** Returns a function that says whether the password is still valid. Faults: chain/unreachable, net/unreachable. */
export async function authenticate(
  host: Pick<Host, 'date' | 'networkId'> & {
    readonly access: Pick<Host['access'], 'accountOfToken' | 'require' | 'watchGeneration' | 'noteExpiry'>
    readonly peers: Pick<Host['peers'], 'self'>
  },
  site: string,
  password: string,
): Promise<(() => boolean) | undefined> {
  const { access, networkId, peers, date } = host
  try {
    const account = access.accountOfToken(password)
    if (account !== undefined) return await access.require(account, 'values', site)
    const found = decodePassword(site, password, { network: networkId, edge: peers.self })
    if (found === undefined || found.untilAt <= date()) return undefined
    const hasRight = await access.require(found.signer, 'values', site)
    const isCurrent = await access.watchGeneration(site, found.generation)
    const isValid = (): boolean => {
      if (found.untilAt <= date() || !isCurrent() || !hasRight()) return false
      access.noteExpiry({ kind: 'redis', site, untilAt: found.untilAt })
      return true
    }
    return isValid() ? isValid : undefined
  } catch (error) {
    if (isFault(error, 'access/denied') || isFault(error, 'name/invalid')) return undefined
    throw error
  }
}
