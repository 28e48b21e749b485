// `inxt redis`: the addresses under which programs use the values of a site by the Redis protocol.

import { Fault } from '../../../base/fault.ts'
import type { AccountOptions } from '../../../cli/open-chain.ts'
import { chainRequestFor, requestFor } from '../../../cli/request-for.ts'
import { createTerminal, printJson, printWarning } from '../../../cli/terminal.ts'
import { createRedisAccess, revokeRedisAccess } from '../../../client/keys/redis-passwords.ts'
import { dataLabel } from '../../../client/project/read-project.ts'
import { recoverStore } from '../client/recover-store.ts'
import { setEviction } from '../client/set-eviction.ts'

interface RedisOptions extends AccountOptions {
  json: boolean
  yes: boolean
  days: number
  tls: boolean
  revoke: boolean
  recover: boolean
  eviction?: string
  env?: string
}

export async function redis(typed: string | undefined, options: RedisOptions): Promise<void> {
  const name = await dataLabel(typed, options)
  if ([options.revoke, options.recover, options.eviction !== undefined].filter(Boolean).length > 1)
    throw new Fault('input/invalid', 'Use only one of --revoke, --recover and --eviction.')
  if (options.eviction !== undefined) return await evict(name, options.eviction, options)
  if (options.revoke) return await revoke(name, options)
  if (options.recover) return await recover(name, options)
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
  createTerminal().line(`\n  Within a minute, edges refuse every password of ${name} issued so far.\n`)
}

async function evict(name: string, policy: string, options: RedisOptions): Promise<void> {
  await setEviction({ ...(await chainRequestFor(options)), site: name, policy })
  if (options.json) return printJson({ name, eviction: policy })
  createTerminal().line(
    `\n  Within a minute, the store of ${name} uses ${policy}. Its clients must reconnect.\n`,
  )
}

const outcomes = {
  intact: 'has a leader. Nothing was changed',
  recovered: 'continues from its newest copy. Its last writes may be lost',
  emptied: 'starts empty, because no reachable edge has a copy',
}

async function recover(name: string, options: RedisOptions): Promise<void> {
  if (!options.yes)
    throw new Fault(
      'input/invalid',
      `a recovery discards what only the missing edges of ${name} have stored`,
      {
        hint: 'Bring them back if you can. Otherwise make sure that they stay off, and add --yes.',
      },
    )
  const outcome = await recoverStore({ ...(await requestFor(options)), site: name })
  if (options.json) return printJson({ name, outcome })
  createTerminal().line(`\n  The store of ${name} ${outcomes[outcome]}.\n`)
}
