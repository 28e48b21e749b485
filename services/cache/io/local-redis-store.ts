// The values of sites in a Redis server of this edge (local-redis-process.ts).
//
//   v:SITE NUL KEY   hash: version, expires, metadata, value; without a value for a deleted key
//   i:SITE           sorted set: the keys of the site in the order of their bytes
//
// The server sees sealed values only. Values and metadata are encrypted and authenticated together with site, key,
// version and expiry, so the server, or a reader of its memory or files, can lose them but not read or change them.

import type { KeyObject } from 'node:crypto'
import { utf8 } from '../../../base/bytes.ts'
import {
  type KeyRange,
  type ListedKey,
  type StoredValue,
  siteIsFull,
  type ValueStore,
} from '../value-store.ts'
import { decryptBytes, encryptBytes } from './encrypt.ts'
import { connectLocalRedis, type LocalRedisClient } from './local-redis-client.ts'

export interface LocalRedisStoreOptions {
  readonly socket: string
  /** Only this edge knows these 32 bytes. They are the same after a restart. */
  readonly secret: KeyObject
  readonly siteBytesMax: number
  /** Returns a lower limit for some sites. */
  readonly shareOf?: (site: string) => number
  readonly now: () => number
}

type Head = Omit<StoredValue, 'value'>
/** Holds the fields `version`, `expires` and `metadata`. */
type HeadTexts = readonly (Buffer | null)[]

const noKey = new Uint8Array()

/** The bytes of a key as they are stored; 0 for one that is gone. */
const sizeOf = `local function size(name, key)
  if redis.call('EXISTS', name) == 0 then return 0 end
  return #key + redis.call('HSTRLEN', name, 'value') + redis.call('HSTRLEN', name, 'metadata')
end
`
/**
 * Arguments: expected version or '', version, expiry or '', key, then fields. Returns whether it was stored, and how
 * many bytes more there are.
 */
const putScript = `${sizeOf}local current = tonumber(redis.call('HGET', KEYS[1], 'version') or 0)
if ARGV[1] == '' then if current >= tonumber(ARGV[2]) then return {0, 0} end
elseif current ~= tonumber(ARGV[1]) then return {0, 0} end
local before = size(KEYS[1], ARGV[4])
redis.call('DEL', KEYS[1])
redis.call('HSET', KEYS[1], 'version', ARGV[2], 'expires', ARGV[3], unpack(ARGV, 5))
local after = size(KEYS[1], ARGV[4])
if ARGV[3] ~= '' then redis.call('PEXPIREAT', KEYS[1], ARGV[3]) end
redis.call('ZADD', KEYS[2], 0, ARGV[4])
return {1, after - before}`
/** Takes a start, a prefix and a count. Keys that are gone leave the index. */
const listScript = `local found, start, prefix, count = {}, ARGV[1], ARGV[2], tonumber(ARGV[3])
while #found < count do
  local keys = redis.call('ZRANGEBYLEX', KEYS[2], start, '+', 'LIMIT', 0, count)
  for _, key in ipairs(keys) do
    if string.sub(key, 1, #prefix) ~= prefix then return found end
    local head = redis.call('HMGET', KEYS[1] .. key, 'version', 'expires', 'metadata')
    if not head[1] then redis.call('ZREM', KEYS[2], key)
    elseif #found < count then
      found[#found + 1] = {key, redis.call('HEXISTS', KEYS[1] .. key, 'value'), head[1], head[2], head[3]}
    end
  end
  if #keys < count then return found end
  start = '(' .. keys[#keys]
end
return found`
/** Takes a key, and returns the bytes of the site and of this key. Keys that are gone leave the index. */
const spaceScript = `${sizeOf}local sum = 0
for _, key in ipairs(redis.call('ZRANGE', KEYS[2], 0, -1)) do
  local bytes = size(KEYS[1] .. key, key)
  if bytes == 0 then redis.call('ZREM', KEYS[2], key) end
  sum = sum + bytes
end
return {sum, size(KEYS[1] .. ARGV[1], ARGV[1])}`

/** Fault net/unreachable if the server does not start. */
export async function openLocalRedisStore(options: LocalRedisStoreOptions): Promise<ValueStore> {
  const client = await connectLocalRedis(options.socket)
  const names = await client.send<Buffer[]>(['KEYS', 'i:*'])
  return new EngineStore(client, options, new Set(names.map(name => name.toString().slice(2))))
}

class EngineStore implements ValueStore {
  readonly #client: LocalRedisClient
  readonly #options: LocalRedisStoreOptions
  readonly #sites: Set<string>
  readonly #bytesOf = new Map<string, number>()

  constructor(client: LocalRedisClient, options: LocalRedisStoreOptions, sites: Set<string>) {
    this.#client = client
    this.#options = options
    this.#sites = sites
  }

  async get(site: string, key: string): Promise<StoredValue | undefined> {
    const words = ['HMGET', nameOf(site, Buffer.from(key)), 'value', 'version', 'expires', 'metadata']
    const [value, ...texts] = await this.#client.send<(Buffer | null)[]>(words)
    const head = this.#headOf(site, key, texts)
    if (head === undefined) return undefined
    // The server removes expired keys by its own clock.
    if (head.expiresAt !== undefined && head.expiresAt <= this.#options.now()) return undefined
    if (!value) return { ...head, value: undefined }
    const text = decryptBytes(this.#options.secret, value, boundTo('value', site, key, head))
    return text && { ...head, value: text }
  }

  async put(site: string, key: string, value: StoredValue): Promise<void> {
    await this.#put(site, key, '', value)
  }

  swap(site: string, key: string, expected: number, value: StoredValue): Promise<boolean> {
    return this.#put(site, key, `${expected}`, value)
  }

  async list(site: string, { prefix, after, countMax }: KeyRange): Promise<ListedKey[]> {
    const isBehind = after !== '' && Buffer.compare(Buffer.from(after), Buffer.from(prefix)) >= 0
    const start = isBehind ? `(${after}` : prefix === '' ? '-' : `[${prefix}`
    const rows = await this.#run<[Buffer, number, ...HeadTexts][]>(
      listScript,
      site,
      noKey,
      start,
      prefix,
      `${countMax}`,
    )
    return rows.flatMap(([bytes, hasValue, ...texts]) => {
      const key = bytes.toString()
      const head = this.#headOf(site, key, texts)
      return head === undefined ? [] : [{ ...head, key, isDeleted: hasValue === 0 }]
    })
  }

  sites(): string[] {
    return [...this.#sites]
  }

  close(): void {
    this.#client.close()
  }

  async #put(site: string, key: string, expected: string, stored: StoredValue): Promise<boolean> {
    const { value, metadata, expiresAt, version } = stored
    const name = Buffer.from(key)
    if (value !== undefined)
      await this.#requireSpace(site, name, name.length + value.length + (metadata?.length ?? 0))
    this.#sites.add(site)
    const sealed = (part: 'value' | 'metadata', bytes: Uint8Array): Buffer =>
      encryptBytes(this.#options.secret, bytes, boundTo(part, site, key, stored))
    const fields = [
      ...(metadata === undefined ? [] : ['metadata', sealed('metadata', utf8(metadata))]),
      ...(value === undefined ? [] : ['value', sealed('value', value)]),
    ]
    const expires = expiresAt === undefined ? '' : `${Math.ceil(expiresAt)}`
    const words = [expected, `${version}`, expires, name, ...fields]
    const [isStored, more] = await this.#run<[number, number]>(putScript, site, name, ...words)
    const before = this.#bytesOf.get(site)
    if (before !== undefined) this.#bytesOf.set(site, before + more)
    return isStored === 1
  }

  /** The known sum has expired values too, so it is computed again before a value is refused. */
  async #requireSpace(site: string, key: Uint8Array, bytes: number): Promise<void> {
    const { siteBytesMax, shareOf } = this.#options
    const bytesMax = Math.min(siteBytesMax, shareOf?.(site) ?? siteBytesMax)
    if ((this.#bytesOf.get(site) ?? Number.POSITIVE_INFINITY) + bytes <= bytesMax) return
    const [sum, replaced] = await this.#run<[number, number]>(spaceScript, site, noKey, key)
    this.#bytesOf.set(site, sum)
    if (sum - replaced + bytes > bytesMax) throw siteIsFull(site, bytesMax)
  }

  #headOf(site: string, key: string, [version, expires, metadata]: HeadTexts): Head | undefined {
    if (!version) return undefined
    const expiresAt = expires?.length ? Number(expires) : undefined
    const head = { version: Number(version), expiresAt }
    if (!metadata) return { ...head, metadata: undefined }
    const text = decryptBytes(this.#options.secret, metadata, boundTo('metadata', site, key, head))
    return text && { ...head, metadata: text.toString() }
  }

  #run<Reply>(
    script: string,
    site: string,
    key: Uint8Array,
    ...words: readonly (string | Uint8Array)[]
  ): Promise<Reply> {
    return this.#client.send(['EVAL', script, '2', nameOf(site, key), `i:${site}`, ...words])
  }
}

const nameOf = (site: string, key: Uint8Array): Buffer => Buffer.concat([utf8(`v:${site}\0`), key])

/** Returns the associated data that is authenticated with a part of a value. */
function boundTo(
  part: 'value' | 'metadata',
  site: string,
  key: string,
  { version, expiresAt }: Pick<Head, 'version' | 'expiresAt'>,
): Uint8Array {
  const expires = expiresAt === undefined ? null : Math.ceil(expiresAt)
  return utf8(JSON.stringify([part, site, key, version, expires]))
}
