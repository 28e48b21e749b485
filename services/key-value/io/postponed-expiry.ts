// Applies `postponed` of base/clock-history.ts to the keys of a Valkey or Redis, whose clock we cannot set.
//
// The script runs at the end of loading, where no key expires, and where changes do not reach the log. A snapshot does
// contain the postponed dates, so a hash has the original ones for the next engine, whose clock may be right.
// What expires in a gap nevertheless is copied for hidden-keys.ts.

import type { SkippedDates } from '../../../base/clock-history.ts'
import { metadataDatabase } from '../embedded/engine-commands.ts'
import { bytesOf } from '../redis-protocol.ts'

export const originalsKey = 'inxt:original-expiry'
/** The sorted set of kept-keys.ts. */
export const listKey = 'inxt:kept'
export const hiddenPrefix = 'inxt:hidden:'
/**
 * One hash for each database, with values in MessagePack. "Date" is the date from which something is hidden.
 *
 *   k<key>                  date, original expiry, DUMP, whether it must not be evicted
 *   h<key>                  DUMPs of the hidden fields of a hash, by the mark of the start that hid them
 *   f<SHA-1 of key><field>  mark (date, time of the start), until the field is written
 *   e<key>                  date, expiry of the hash, until that is changed
 */
export const hiddenKeys = Array.from({ length: metadataDatabase + 1 }, (_, i) => hiddenPrefix + i)
/** A list with the arguments of the HSETs that will bring new copies into the log. */
export const unloggedKey = `${hiddenPrefix}unlogged`
export const scratchKey = `${hiddenPrefix}scratch`

/** The beginning of a script whose first argument is the gaps. */
export const gapFunctions = `local gaps, time = cjson.decode(ARGV[1]), redis.call('TIME')
local now = time[1] * 1000 + time[2] / 1000
local function mayReturn(at) return #gaps > 0 and at > gaps[1].from end
local function callIn(database, current, ...)
  redis.call('SELECT', database)
  local reply = redis.pcall(...)
  redis.call('SELECT', current)
  return reply
end
local function whole(number) return string.format('%.0f', number) end
local function fieldName(key, field) return 'f' .. redis.sha1hex(key) .. field end
`

/**
 * Fields can expire since Redis 7.4 and Valkey 9. Redis names an expired field only in HRANDFIELD, and does not tell
 * its date, so such a field cannot be postponed.
 */
const script = `${gapFunctions}local skipped, database = cjson.decode(ARGV[2]), 0
local function metadata(...) return callIn(${metadataDatabase}, database, ...) end
metadata('DEL', '${unloggedKey}', '${scratchKey}')
for number = 0, ${metadataDatabase} do metadata('PERSIST', '${hiddenPrefix}' .. number) end
local hasOriginals = metadata('EXISTS', '${originalsKey}') == 1
if #gaps == 0 and not hasOriginals then return end
local canFieldsExpire = not metadata('HTTL', '${scratchKey}', 'FIELDS', 1, '').err
local listed = metadata('ZCARD', '${listKey}')
local batch, batchBytes = {}, 0
local function isInGap(at)
  for _, dates in ipairs(gaps) do
    if at > dates.from and at <= dates.to then return true end
  end
end
local function flush()
  if #batch == 0 then return end
  metadata('RPUSH', '${unloggedKey}', cmsgpack.pack({'${hiddenPrefix}' .. database, unpack(batch)}))
  batch, batchBytes = {}, 0
end
local function hide(name, copy)
  batch[#batch + 1], batch[#batch + 2], batchBytes = name, copy, batchBytes + #name + #copy
  if #batch >= 2000 or batchBytes > 1e6 then flush() end
end
local function hideFields(key, expiry)
  local mark, visible, dumps = cmsgpack.pack(gaps[#gaps].to, now), {}, {}
  local fields, count = redis.call('HKEYS', key), redis.call('HLEN', key)
  for _, field in ipairs(#fields == count and fields or redis.call('HRANDFIELD', key, count)) do
    local at = redis.call('HPEXPIRETIME', key, 'FIELDS', '1', field)[1]
    if at == -2 or isInGap(at) then hide(fieldName(key, field), mark) else visible[#visible + 1] = field end
  end
  if #visible == count then return end
  pcall(function()
    for earlier, dump in pairs(cmsgpack.unpack(metadata('HGET', '${hiddenPrefix}' .. database, 'h' .. key))) do
      if mayReturn(cmsgpack.unpack(earlier)) then dumps[earlier] = dump end
    end
  end)
  redis.call('COPY', key, '${scratchKey}')
  for _, field in ipairs(visible) do redis.call('HDEL', '${scratchKey}', field) end
  dumps[mark] = redis.call('DUMP', '${scratchKey}')
  redis.call('DEL', '${scratchKey}')
  hide('h' .. key, cmsgpack.pack(dumps))
  hide('e' .. key, cmsgpack.pack(gaps[#gaps].to, expiry))
end
local function originalName(key, at) return string.format('%d %.0f ', database, at) .. key end
local function adjust(key)
  local current = redis.call('PEXPIRETIME', key)
  local original = hasOriginals and tonumber(metadata('HGET', '${originalsKey}', originalName(key, current))) or current
  local at = original
  for _, dates in ipairs(skipped) do
    if at > dates.from and at <= dates.to then at = at + dates.to - dates.from end
  end
  if at ~= original then metadata('HSET', '${originalsKey}', originalName(key, at), whole(original)) end
  if at ~= current then redis.call('PEXPIREAT', key, whole(at)) end
  if isInGap(at) then
    local isKept = database == 0 and (listed == 0 or listed ~= 1 and metadata('ZSCORE', '${listKey}', key) ~= false)
    hide('k' .. key, cmsgpack.pack(at, original, redis.call('DUMP', key), isKept))
  end
  if #gaps > 0 and canFieldsExpire and redis.call('TYPE', key).ok == 'hash' then
    if not key:find('^${hiddenPrefix}') then hideFields(key, original) end
  end
end
for number = 0, ${metadataDatabase} do
  database = number
  redis.call('SELECT', database)
  local page = {'0'}
  repeat
    page = redis.call('SCAN', page[1], 'COUNT', 1000)
    for _, key in ipairs(page[2]) do adjust(key) end
  until page[1] == '0'
  flush()
end
if #skipped == 0 then metadata('DEL', '${originalsKey}') end`

export function* withPostponedExpiry(
  content: Iterable<Uint8Array>,
  skipped: readonly SkippedDates[],
  gaps: readonly SkippedDates[],
): Generator<Uint8Array> {
  yield* content
  yield bytesOf(['EVAL', script, '0', JSON.stringify(gaps), JSON.stringify(skipped)])
}
