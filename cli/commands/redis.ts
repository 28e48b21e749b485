// `inxt redis`: the addresses under which programs use the values of a site by the Redis protocol.

import { createRedisAccess, revokeRedisAccess } from '../../client/keys/redis-passwords.ts'
import { type AccountOptions, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { chainRequestFor, requestFor } from '../request-for.ts'
import { createTerminal, printJson, printWarning } from '../terminal.ts'
import { recoverStore } from './recover-store.ts'

interface RedisOptions extends AccountOptions {
  json: boolean
  yes: boolean
  days: number
  tls: boolean
  revoke: boolean
  recover: boolean
}

export async function redis(typed: string | undefined, options: RedisOptions): Promise<void> {
  const name = await siteLabel(typed)
  if (options.revoke) return await revoke(name, options)
  if (options.recover) {
    await using chain = await openChainFor(options)
    return await recoverStore(chain, name, options)
  }
  const { days, tls } = options
  const { urls, untilAt, edgeCount } = await createRedisAccess({
    ...(await requestFor(options)),
    site: name,
    days,
    tls,
  })
  if (options.json) return printJson({ name, until: new Date(untilAt).toISOString(), urls })
  const terminal = createTerminal()
  for (const url of urls) terminal.line(url)
  if (edgeCount === 2) printWarning(`${name} has two edges, so its store stops while one of them is down`)
}

async function revoke(name: string, options: RedisOptions): Promise<void> {
  const { generation } = await revokeRedisAccess({ ...(await chainRequestFor(options)), site: name })
  if (options.json) return printJson({ name, generation })
  const terminal = createTerminal()
  terminal.line(`\n  Within a minute, edges refuse every password of ${name} that was made until now.`)
  terminal.line('  Edges of an earlier version accept them until they expire.\n')
}
