// Settles what release 0.7.0 wrote into a Valkey or Redis after downtime or a jump of the clock. It kept copies of the
// keys that had expired meanwhile, and postponed other expiries. Its records are hashes in the metadata database.
//
// They are part of a store's log, which also arrives from peers and from backups, and which only its leader may
// change. So every start of an engine looks for them. The changes are logged before those of any client: a copy is
// valid only as long as nobody has written its key.

import type { EngineClient } from '../../../../services/key-value/io/engine-client.ts'
import { metadataDatabase } from '../embedded/engine-commands.ts'
import { inMetadataDatabase } from './engine-keys.ts'
import { listKey } from './kept-keys.ts'

/** Maps "<database> <postponed expiry> <key>" to the original expiry. */
const originalsKey = 'inxt:original-expiry'
/**
 * One hash for each database, with values in MessagePack. "Date" is the date from which something was hidden.
 *
 *   k<key>                  date, original expiry, DUMP, whether it must not be evicted
 *   h<key>                  DUMPs of the hidden fields of a hash, by the mark of the start that hid them
 *   f<SHA-1 of key><field>  mark, unless the field was written later
 *   e<key>                  date, expiry of the hash, unless that was changed later
 */
const copiesKeys = Array.from({ length: metadataDatabase + 1 }, (_, database) => `inxt:hidden:${database}`)
const scratchKey = 'inxt:hidden:scratch'

/**
 * Takes a hash and a cursor, settles one page, and returns the next cursor. Clients can write to the hashes, so invalid
 * entries are skipped.
 */
const script = `local hash, time = KEYS[1], redis.call('TIME')
local now, database = time[1] * 1000 + time[2] / 1000, hash:match('%d+$')
local function whole(number) return string.format('%.0f', number) end
local function inDatabase(...)
  redis.call('SELECT', database)
  local reply = redis.pcall(...)
  redis.call('SELECT', ${metadataDatabase})
  return reply
end
local function restoreExpiry(name, original)
  local postponed, key
  database, postponed, key = name:match('^(%d+) (%d+) (.*)$')
  if inDatabase('PEXPIRETIME', key) == tonumber(postponed) then inDatabase('PEXPIREAT', key, original) end
end
local function restoreKey(key, copy)
  local _, at, dump, isKept = cmsgpack.unpack(copy)
  local isRestored = at > now and inDatabase('RESTORE', key, whole(at), dump, 'ABSTTL').ok
  if isRestored and isKept and redis.call('EXISTS', '${listKey}') == 1 then
    redis.call('ZADD', '${listKey}', at, key)
  end
end
local function restoreFields(key, mark, dump)
  pcall(restoreKey, key, redis.call('HGET', hash, 'k' .. key))
  local isMissing, expiry = inDatabase('EXISTS', key) == 0, redis.call('HGET', hash, 'e' .. key)
  if isMissing and not expiry then return end
  redis.call('RESTORE', '${scratchKey}', 0, dump, 'REPLACE')
  for _, field in ipairs(redis.call('HKEYS', '${scratchKey}')) do
    local at = redis.call('HPEXPIRETIME', '${scratchKey}', 'FIELDS', 1, field)[1]
    local isLive = at > now and redis.call('HGET', hash, 'f' .. redis.sha1hex(key) .. field) == mark
    if isLive and inDatabase('HSETNX', key, field, redis.call('HGET', '${scratchKey}', field)) == 1 then
      inDatabase('HPEXPIREAT', key, whole(at), 'FIELDS', 1, field)
    end
  end
  local at = isMissing and select(2, cmsgpack.unpack(expiry)) or -1
  if at > 0 then inDatabase('PEXPIREAT', key, whole(at)) end
end
local function restoreCopy(name, copy)
  local kind, key = name:sub(1, 1), name:sub(2)
  if kind == 'k' then restoreKey(key, copy) end
  for mark, dump in pairs(kind == 'h' and cmsgpack.unpack(copy) or {}) do
    if cmsgpack.unpack(mark) > now then restoreFields(key, mark, dump) end
  end
end
redis.call('SELECT', ${metadataDatabase})
if redis.call('TYPE', hash).ok ~= 'hash' then return '0' end
local cursor, page = unpack(redis.call('HSCAN', hash, ARGV[1], 'COUNT', 1000))
for i = 1, #page, 2 do pcall(hash == '${originalsKey}' and restoreExpiry or restoreCopy, page[i], page[i + 1]) end
return cursor`

/** Restores the original expiries and the copies that have not expired by the system clock, and deletes the records. */
export async function settleHiddenKeys({ send }: EngineClient): Promise<void> {
  const hashes = [originalsKey, ...copiesKeys]
  const [, count] = await Promise.all(inMetadataDatabase(['EXISTS', ...hashes]).map(send))
  if (count === 0) return
  for (const hash of hashes) {
    let cursor = '0'
    do cursor = `${await send(['EVAL', script, '1', hash, cursor])}`
    while (cursor !== '0')
  }
  // Valkey would free the copies in the background, and evict keys for them meanwhile.
  await send(['CONFIG', 'SET', 'lazyfree-lazy-user-del', 'no'])
  await Promise.all(inMetadataDatabase(['DEL', scratchKey, ...hashes]).map(send))
  // Redis 8 counts the garbage of scripts as used memory.
  await send(['SCRIPT', 'FLUSH', 'SYNC'])
}
