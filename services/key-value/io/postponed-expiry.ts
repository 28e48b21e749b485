// Applies `postponed` of base/clock-history.ts to the keys of a Valkey or Redis, whose clock we cannot set.
//
// The script runs at the end of loading, where no key expires, and where changes do not reach the log. A snapshot does
// contain the postponed dates, so a hash has the original ones for the next engine, whose clock may be right.
// What expires in a gap nevertheless is copied for hidden-keys.ts.

import type { SkippedDates } from '../../../base/clock-history.ts'
import { metadataDatabase } from '../embedded/engine-commands.ts'
import { bytesOf } from '../redis-protocol.ts'

export const originalsKey = 'inxt:original-expiry'
/** Both hashes map "database key" to the date from which the key is hidden, its original expiry, and its DUMP. */
export const hiddenKey = 'inxt:hidden'
export const unloggedKey = 'inxt:hidden-unlogged'
/** Bounds the delay of a start after real downtime. */
const hiddenMax = 250_000

/** The beginning of a script whose first argument is the gaps. Fields can expire since Redis 7.4 and Valkey 9. */
export const gapFunctions = `local gaps, time = cjson.decode(ARGV[1]), redis.call('TIME')
local now = time[1] * 1000 + time[2] / 1000
local function isInGap(at)
  for _, dates in ipairs(gaps) do
    if at > dates.from and at <= dates.to then return true end
  end
end
local function canFieldsExpire(key)
  return redis.call('TYPE', key).ok == 'hash' and not redis.pcall('HTTL', key, 'FIELDS', 1, '').err
end
`

/** Redis does not tell the date of an expired field, so such a field cannot be postponed. */
const script = `${gapFunctions}local skipped = cjson.decode(ARGV[2])
local function hasExpiredFields(key)
  local count = redis.call('HLEN', key)
  for _, field in ipairs(redis.call('HKEYS', key)) do
    local at = redis.call('HPEXPIRETIME', key, 'FIELDS', 1, field)[1]
    if at == -1 or at > now then count = count - 1 end
  end
  return count > 0
end
local hiddenCount = 0
local function hide(database, key, hiddenAt, original)
  hiddenCount = hiddenCount + 1
  if hiddenCount > ${hiddenMax} then return end
  local copy = cmsgpack.pack(hiddenAt, string.format('%.0f', math.max(original, 0)), redis.call('DUMP', key))
  redis.call('SELECT', ${metadataDatabase})
  redis.call('HSET', '${unloggedKey}', database .. ' ' .. key, copy)
  redis.call('SELECT', database)
end
local function originals(database, command, ...)
  redis.call('SELECT', ${metadataDatabase})
  local reply = redis.call(command, '${originalsKey}', ...)
  redis.call('SELECT', database)
  return reply
end
local hasOriginals = originals(0, 'EXISTS') == 1
local function adjust(database, key)
  local function field(at) return string.format('%d %.0f ', database, at) .. key end
  local current = redis.call('PEXPIRETIME', key)
  local original = tonumber(hasOriginals and originals(database, 'HGET', field(current)) or current)
  local at = original
  for _, dates in ipairs(skipped) do
    if at > dates.from and at <= dates.to then at = at + dates.to - dates.from end
  end
  if at ~= original then originals(database, 'HSET', field(at), string.format('%.0f', original)) end
  if at ~= current then redis.call('PEXPIREAT', key, string.format('%.0f', at)) end
  if isInGap(at) then
    hide(database, key, at, original)
  elseif #gaps > 0 and canFieldsExpire(key) and hasExpiredFields(key) then
    hide(database, key, gaps[#gaps].to, original)
  end
end
if #gaps == 0 and not hasOriginals then return end
for database = 0, ${metadataDatabase} do
  redis.call('SELECT', database)
  for _, key in ipairs(redis.call('KEYS', '*')) do adjust(database, key) end
end
if #skipped == 0 then originals(0, 'DEL') end`

export function* withPostponedExpiry(
  content: Iterable<Uint8Array>,
  skipped: readonly SkippedDates[],
  gaps: readonly SkippedDates[],
): Generator<Uint8Array> {
  yield* content
  yield bytesOf(['EVAL', script, '0', JSON.stringify(gaps), JSON.stringify(skipped)])
}
