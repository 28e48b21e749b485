// Runs the requests of functions in a Valkey or Redis. Functions see its strings, and its hashes as JSON.

import { fromUtf8 } from '../../../../base/bytes.ts'
import type { EngineClient } from '../../../../services/key-value/io/engine-client.ts'
import { storedKeyBytesMax } from '../../api/values.ts'
import { type Args, commandsOf, metadataDatabase, metadataPrefix } from '../embedded/engine-commands.ts'
import { encodeFields } from '../embedded/redis-hashes.ts'
import { hashMetadata } from '../embedded/redis-values.ts'
import { onlyInternal } from '../internal-stores.ts'
import { readLimitOf, sizeOnly, smallValueBytesMax } from '../large-values.ts'
import type { KeyRequest, KeyResult } from '../leader/store-messages.ts'
import { valueDigest } from '../site-keys.ts'

/** A list trusts the metadata of large values, because hashing them all would stall the engine. */
const functions = `local function metadata(key, value)
  redis.call('SELECT', ${metadataDatabase})
  local stored = redis.pcall('GET', '${metadataPrefix}' .. key)
  redis.call('SELECT', 0)
  if type(stored) ~= 'string' then return false end
  if not value and redis.call('STRLEN', key) > ${smallValueBytesMax} then return string.sub(stored, 41) end
  return string.sub(stored, 1, 40) == redis.sha1hex(value or redis.call('GET', key)) and string.sub(stored, 41)
end
`
/** An operator's own server may be older than PEXPIRETIME. */
const getScript = `${functions}local kind = redis.call('TYPE', KEYS[1]).ok
local expiry = redis.pcall('PEXPIRETIME', KEYS[1])
if type(expiry) ~= 'number' then expiry = 0 end
if kind == 'hash' then return {redis.call('HGETALL', KEYS[1]), expiry} end
if kind ~= 'string' then return {} end
local bytes = redis.call('STRLEN', KEYS[1])
if bytes > tonumber(ARGV[1]) then return {bytes} end
local value = redis.call('GET', KEYS[1])
return {value, expiry, metadata(KEYS[1], value)}`
/** Unlike a transaction, this script also runs while the store is full. */
const deleteScript = `redis.call('DEL', KEYS[1])
redis.call('SELECT', ${metadataDatabase})
return redis.call('DEL', '${metadataPrefix}' .. KEYS[1])`
/** Takes a pattern, the key before the page, and a count. Redis keeps its keys in no order. */
const listScript = `${functions}local keys, page = {}, {}
for _, key in ipairs(redis.call('KEYS', ARGV[1])) do if key > ARGV[2] then keys[#keys + 1] = key end end
table.sort(keys)
for _, key in ipairs(keys) do
  local kind = redis.call('TYPE', key).ok
  if kind == 'string' or kind == 'hash' then
    page[#page + 1] = {key, redis.call('PEXPIRETIME', key), kind == 'hash' and '${hashMetadata}' or metadata(key)}
    if #page > tonumber(ARGV[3]) then break end
  end
end
return page`
/**
 * Without arguments, returns the state of a key. Given that state, runs commands only if the key still has it. Each
 * command follows the number of its words. `unpack` cannot take all fields of a large hash.
 */
const swapScript = `local state, at = redis.sha1hex(redis.call('DUMP', KEYS[1]) or ''), 2
if state ~= ARGV[1] then return state end
while at <= #ARGV do
  local last = at + ARGV[at]
  if ARGV[at + 1] ~= 'HSET' then redis.call(unpack(ARGV, at + 1, last))
  else for i = at + 3, last, 2 do redis.call('HSET', KEYS[1], ARGV[i], ARGV[i + 1]) end end
  at = last + 1
end
return 1`

export const inMetadataDatabase = (...commands: Args[]): Args[] => [
  ['SELECT', `${metadataDatabase}`],
  ...commands,
  ['SELECT', '0'],
]

/** `withPut` are further commands for the transaction of a put. Faults: store/full, net/unreachable. */
export async function runInEngine(
  client: EngineClient,
  request: KeyRequest,
  withPut: readonly Args[] = [],
): Promise<KeyResult> {
  const { send } = client
  switch (request.kind) {
    case 'get': {
      const [found, expiresAt, metadata] = await send<[Buffer[] | Buffer | number, number?, Buffer?] | []>([
        'EVAL',
        getScript,
        '1',
        request.key,
        `${readLimitOf(request)}`,
      ])
      if (found === undefined) return {}
      if (typeof found === 'number') return sizeOnly(found)
      const value = Array.isArray(found) ? encodeFields(fieldsIn(found)) : found
      if (value.length > readLimitOf(request)) return sizeOnly(value.length)
      return {
        found: { value, expiresAt, metadata: Array.isArray(found) ? hashMetadata : metadata?.toString() },
      }
    }
    case 'put': {
      const { key, value, metadata, expiresAt, replaces } = request
      const commands = [...commandsOf(key, { value, metadata, expiresAt }), ...withPut]
      if (replaces) return { isChanged: await swap(client, key, replaces, commands) }
      await Promise.all([['MULTI'], ...commands, ['EXEC']].map(send))
      return {}
    }
    case 'sql':
    case 'change':
      throw onlyInternal()
    case 'delete':
      await send(['EVAL', deleteScript, '1', request.key])
      return {}
    case 'list': {
      const { prefix, after, countMax } = request
      const pattern = `${prefix.replace(/[*?[\]\\]/g, '\\$&')}*`
      const rows = await send<[Buffer, number, Buffer | null][]>([
        'EVAL',
        listScript,
        '0',
        pattern,
        after,
        `${countMax}`,
      ])
      const keys = rows.slice(0, countMax).flatMap(([name, at, metadata]) => {
        const key = name.length > storedKeyBytesMax ? undefined : fromUtf8(name)
        return key === undefined
          ? []
          : { key, metadata: metadata?.toString(), expiresAt: at < 0 ? undefined : at }
      })
      const next = keys.at(-1)?.key ?? `${rows.at(-1)?.[0]}`.slice(0, storedKeyBytesMax)
      return { keys, next: rows.length > countMax && next !== after ? next : undefined }
    }
  }
}

/** WATCH is no alternative, because all functions share the connection. */
async function swap(client: EngineClient, key: string, digest: string, commands: Args[]): Promise<boolean> {
  const script = ['EVAL', swapScript, '1', key]
  const state = await client.send<Buffer>(script)
  if (valueDigest((await runInEngine(client, { kind: 'get', key })).found?.value) !== digest) return false
  return (
    (await client.send([...script, state, ...commands.flatMap(args => [`${args.length}`, ...args])])) === 1
  )
}

function fieldsIn(args: readonly Buffer[]): Map<string, Uint8Array> {
  return new Map(args.flatMap((arg, i) => (i % 2 === 0 ? [[arg.toString('latin1'), args[i + 1]!]] : [])))
}
