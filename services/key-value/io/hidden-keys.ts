// Keeps the copies of keys that may have expired only because the clock is wrong, and restores them when it returns
// (decision 0111). postponed-expiry.ts makes the copies. A client's write to such a key discards its copy.

import type { SkippedDates } from '../../../base/clock-history.ts'
import { withoutFault } from '../../../base/fault.ts'
import { metadataDatabase } from '../embedded/engine-commands.ts'
import { type EngineClient, inMetadataDatabase } from './engine-keys.ts'
import { gapFunctions, hiddenKey, unloggedKey } from './postponed-expiry.ts'
import { type CommandInfo, WriteMonitor } from './write-monitor.ts'

const scratchKey = 'inxt:restored-hash'

/** Takes the gaps. Writes the new copies again, so that they reach the log. Returns the names of those that stay. */
const script = `${gapFunctions}local function restore(key, at, dump)
  if redis.call('EXISTS', key) == 0 then return redis.pcall('RESTORE', key, at, dump, 'ABSTTL') end
  if not canFieldsExpire(key) or redis.pcall('RESTORE', '${scratchKey}', 0, dump).err then return end
  for _, field in ipairs(redis.pcall('HKEYS', '${scratchKey}')) do
    local ends = redis.call('HPEXPIRETIME', '${scratchKey}', 'FIELDS', 1, field)[1]
    if ends > now and redis.call('HSETNX', key, field, redis.call('HGET', '${scratchKey}', field)) == 1 then
      redis.call('HPEXPIREAT', key, string.format('%.0f', ends), 'FIELDS', 1, field)
    end
  end
  redis.call('DEL', '${scratchKey}')
end
redis.call('SELECT', ${metadataDatabase})
for _, name in ipairs(redis.call('HKEYS', '${unloggedKey}')) do
  redis.call('HSETNX', '${hiddenKey}', name, redis.call('HGET', '${unloggedKey}', name))
end
redis.call('DEL', '${unloggedKey}')
for _, name in ipairs(redis.call('HKEYS', '${hiddenKey}')) do
  local hiddenAt, at, dump = cmsgpack.unpack(redis.call('HGET', '${hiddenKey}', name))
  if hiddenAt > now or not isInGap(hiddenAt) then redis.call('HDEL', '${hiddenKey}', name) end
  if hiddenAt > now then
    local database, key = string.match(name, '^(%d+) (.*)')
    redis.call('SELECT', database)
    restore(key, at, dump)
    redis.call('SELECT', ${metadataDatabase})
  end
end
return redis.call('HKEYS', '${hiddenKey}')`

export async function hasHiddenKeys({ send }: EngineClient): Promise<boolean> {
  const [, count] = await Promise.all(inMetadataDatabase(['EXISTS', hiddenKey, unloggedKey]).map(send))
  return count !== 0
}

export async function discardHiddenKeys({ send }: EngineClient): Promise<void> {
  await Promise.all(inMetadataDatabase(['DEL', hiddenKey, unloggedKey]).map(send))
}

/** Returns a function that discards outdated copies. It must run before each group of replies. */
export async function openHiddenKeys(
  control: EngineClient,
  { socket, password }: { readonly socket: string; readonly password: string },
  gaps: () => SkippedDates[],
): Promise<() => Promise<void>> {
  const { send } = control
  if (!(await hasHiddenKeys(control))) return async () => {}
  // A client may have overwritten the copies. That must not keep the store from starting.
  const found = await send<Buffer[]>(['EVAL', script, '0', JSON.stringify(gaps())]).catch(withoutFault)
  if (found === undefined) await discardHiddenKeys(control)
  // Redis 8 counts the garbage of scripts as used memory.
  await send(['SCRIPT', 'FLUSH', 'SYNC'])
  const names = new Set(found?.map(name => name.toString('latin1')))
  if (names.size === 0) return async () => {}
  const written: Buffer[] = []
  const monitor = new WriteMonitor(
    socket,
    password,
    await send<CommandInfo[]>(['COMMAND']),
    (command, database, keys) => {
      if (['flushall', 'swapdb'].includes(command) || (command === 'del' && keys[0] === hiddenKey))
        monitor.close()
      for (const name of command === 'flushdb' ? names : keys.map(key => `${database} ${key}`))
        if (name.startsWith(`${database} `) && names.delete(name)) written.push(Buffer.from(name, 'latin1'))
    },
  )
  await monitor.catchUp()
  return async () => {
    if (names.size + written.length === 0) return
    if (!(await monitor.catchUp()) || names.size === 0 || gaps().length === 0) {
      monitor.close()
      names.clear()
      written.length = 0
      await discardHiddenKeys(control)
    } else if (written.length > 0)
      await Promise.all(inMetadataDatabase(['HDEL', hiddenKey, ...written.splice(0)]).map(send))
  }
}
