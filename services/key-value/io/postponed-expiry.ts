// Applies `postponed` of base/clock-history.ts to the keys of a Valkey or Redis, whose clock we cannot set.
//
// The script runs at the end of loading, where no key expires, and where changes do not reach the log. A snapshot does
// contain the postponed dates, so a hash has the original ones for the next engine, whose clock may be right.

import type { SkippedDates } from '../../../base/clock-history.ts'
import { metadataDatabase } from '../embedded/engine-commands.ts'
import { bytesOf } from '../redis-protocol.ts'

export const originalsKey = 'inxt:original-expiry'

const script = `local skipped = cjson.decode(ARGV[1])
local function originals(database, command, ...)
  redis.call('SELECT', ${metadataDatabase})
  local reply = redis.call(command, '${originalsKey}', ...)
  redis.call('SELECT', database)
  return reply
end
local function adjust(database, key)
  local function field(at) return string.format('%d %.0f ', database, at) .. key end
  local current = redis.call('PEXPIRETIME', key)
  if current < 0 then return end
  local original = tonumber(originals(database, 'HGET', field(current)) or current)
  local at = original
  for _, dates in ipairs(skipped) do
    if at > dates.from and at <= dates.to then at = at + dates.to - dates.from end
  end
  if at ~= original then originals(database, 'HSET', field(at), string.format('%.0f', original)) end
  if at ~= current then redis.call('PEXPIREAT', key, string.format('%.0f', at)) end
end
if #skipped == 0 and originals(0, 'EXISTS') == 0 then return end
for database = 0, ${metadataDatabase} do
  redis.call('SELECT', database)
  for _, key in ipairs(redis.call('KEYS', '*')) do adjust(database, key) end
end
if #skipped == 0 then originals(0, 'DEL') end`

export function* withPostponedExpiry(
  content: Iterable<Uint8Array>,
  skipped: readonly SkippedDates[],
): Generator<Uint8Array> {
  yield* content
  yield bytesOf(['EVAL', script, '0', JSON.stringify(skipped)])
}
