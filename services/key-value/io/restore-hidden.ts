// At the start of a Valkey or Redis, restores the hidden keys whose date has returned, and logs the new copies.

import type { SkippedDates } from '../../../base/clock-history.ts'
import { metadataDatabase } from '../embedded/engine-commands.ts'
import type { EngineClient } from './engine-keys.ts'
import { gapFunctions, hiddenKeys, listKey, scratchKey, unloggedKey } from './postponed-expiry.ts'

/** Takes the gaps, a database and a cursor, and returns the next cursor. Deletes what a client has overwritten. */
const restoreScript = `${gapFunctions}local database, copies = ARGV[2], KEYS[1]
local function inDatabase(...) return callIn(database, ${metadataDatabase}, ...) end
local function restoreKey(key, copy)
  local hiddenAt, at, dump, isKept = cmsgpack.unpack(copy)
  if hiddenAt <= now then return mayReturn(hiddenAt) end
  local isRestored = inDatabase('RESTORE', key, whole(at), dump, 'ABSTTL').ok
  if isRestored and isKept and redis.call('EXISTS', '${listKey}') == 1 then
    redis.call('ZADD', '${listKey}', at, key)
  end
end
local function restoreFields(key, mark, dump)
  pcall(restoreKey, key, redis.call('HGET', copies, 'k' .. key))
  local isMissing, expiry = inDatabase('EXISTS', key) == 0, redis.call('HGET', copies, 'e' .. key)
  if isMissing and not expiry or redis.pcall('RESTORE', '${scratchKey}', 0, dump, 'REPLACE').err then return end
  for _, field in ipairs(redis.call('HKEYS', '${scratchKey}')) do
    local at = redis.call('HPEXPIRETIME', '${scratchKey}', 'FIELDS', 1, field)[1]
    if at > now and redis.call('HGET', copies, fieldName(key, field)) == mark then
      redis.call('HDEL', copies, fieldName(key, field))
      if inDatabase('HSETNX', key, field, redis.call('HGET', '${scratchKey}', field)) == 1 then
        inDatabase('HPEXPIREAT', key, whole(at), 'FIELDS', 1, field)
      end
    end
  end
  redis.call('DEL', '${scratchKey}')
  local at = isMissing and select(2, cmsgpack.unpack(expiry)) or -1
  if at > 0 then inDatabase('PEXPIREAT', key, whole(at)) end
end
local function settle(kind, key, copy)
  if kind == 'k' then return restoreKey(key, copy) end
  local first, stays = cmsgpack.unpack(copy), false
  if kind ~= 'h' then return first > now or mayReturn(first) end
  for mark, dump in pairs(first) do
    if cmsgpack.unpack(mark) > now then restoreFields(key, mark, dump) end
    stays = stays or mayReturn(cmsgpack.unpack(mark))
  end
  return stays
end
redis.call('SELECT', ${metadataDatabase})
if redis.call('TYPE', copies).ok ~= 'hash' then redis.call('DEL', copies) end
local cursor, page = unpack(redis.call('HSCAN', copies, ARGV[3], 'COUNT', 1000))
for i = 1, #page, 2 do
  local isValid, stays = pcall(settle, page[i]:sub(1, 1), page[i]:sub(2), page[i + 1])
  if #gaps > 0 and not (isValid and stays) then redis.call('HDEL', copies, page[i]) end
end
if #gaps == 0 and cursor == '0' then redis.call('DEL', copies) end
return cursor`

const logScript = `redis.call('SELECT', ${metadataDatabase})
local batch = redis.call('LPOP', '${unloggedKey}')
return batch and redis.call('HSET', unpack(cmsgpack.unpack(batch)))`

/** Longer than a gap lasts. The expiry is for 0.6.0, which would keep the copies for ever. Our own start removes it. */
const expireScript = `redis.call('SELECT', ${metadataDatabase})
for _, key in ipairs(KEYS) do redis.call('EXPIRE', key, 25 * 3600) end`

/** Works in pages, so that the engine can send its changes in between. */
export async function restoreHidden({ send }: EngineClient, gaps: readonly SkippedDates[]): Promise<void> {
  for (const [database, key] of hiddenKeys.entries()) {
    const command = ['EVAL', restoreScript, '1', key, JSON.stringify(gaps), `${database}`]
    let cursor = '0'
    do cursor = `${await send([...command, cursor])}`
    while (cursor !== '0')
  }
  while ((await send(['EVAL', logScript, '0'])) !== null);
  await send(['EVAL', expireScript, `${hiddenKeys.length}`, ...hiddenKeys])
  // Redis 8 counts the garbage of scripts as used memory.
  await send(['SCRIPT', 'FLUSH', 'SYNC'])
}
