// Tells the expiring values of KV namespaces, which are never evicted, from the expiring keys of Redis clients.
//
// Both are ordinary keys of database 0, so a sorted set beside their metadata lists the former, scored by expiry. Its
// member "" says that the list is complete. A store that no Redis client has used needs no list: it evicts nothing.

import { metadataDatabase, type Words } from '../embedded/engine-commands.ts'
import type { EngineClient } from './engine-keys.ts'

const listKey = 'inxt:kept'
/** These scripts also run in a full store. */
const head = '#!lua flags=allow-oom\n'

/** Takes a cursor. Lists one page of expiring keys that a function may have written. Returns cursor and count. */
const adoptScript = `${head}local page, count = redis.call('SCAN', ARGV[1], 'COUNT', 1000), 0
for _, key in ipairs(page[2]) do
  local at, kind = redis.call('PEXPIRETIME', key), redis.call('TYPE', key).ok
  if at > 0 and key ~= '' and (kind == 'string' or kind == 'hash') then
    redis.call('SELECT', ${metadataDatabase})
    redis.call('ZADD', '${listKey}', at, key)
    redis.call('SELECT', 0)
    count = count + 1
  end
end
return {page[1], count}`

/** Marks the list as complete, and drops expired members. */
const tidyScript = `${head}redis.call('SELECT', ${metadataDatabase})
redis.call('ZADD', '${listKey}', '+inf', '')
return redis.call('ZREMRANGEBYSCORE', '${listKey}', 0, redis.call('TIME')[1] .. '000')`

/**
 * Takes a database, a cursor and the bytes wanted. Of one page of keys, it evicts up to half of those that may go,
 * the least recently used first. Returns the next cursor and the bytes freed.
 */
const evictScript = `${head}redis.call('SELECT', ARGV[1])
local page, found, freed = redis.call('SCAN', ARGV[2], 'COUNT', 500), {}, 0
local function isKept(key)
  if ARGV[1] == '${metadataDatabase}' then return string.sub(key, 1, 5) == 'inxt:' end
  if ARGV[1] ~= '0' then return false end
  redis.call('SELECT', ${metadataDatabase})
  local score = redis.call('ZSCORE', '${listKey}', key)
  redis.call('SELECT', 0)
  return score
end
for _, key in ipairs(page[2]) do
  local ttl = redis.call('PTTL', key)
  if ttl > 0 and not isKept(key) then found[#found + 1] = {key, redis.call('OBJECT', 'IDLETIME', key), ttl} end
end
table.sort(found, function(a, b) return a[2] > b[2] or (a[2] == b[2] and a[3] < b[3]) end)
for i = 1, math.ceil(#found / 2) do
  if freed >= tonumber(ARGV[3]) then break end
  freed = freed + (redis.call('MEMORY', 'USAGE', found[i][1]) or 0)
  redis.call('DEL', found[i][1])
end
return {page[1], freed}`

/** Bounds the pause that one eviction causes. The next one continues at its cursors. */
const pagesMax = 200

const inListDatabase = (...commands: Words[]): Words[] => [
  ['SELECT', `${metadataDatabase}`],
  ...commands,
  ['SELECT', '0'],
]

export class KeptKeys {
  /** Whether every expiring value of a KV namespace is listed. Nothing may be evicted before. */
  isComplete = false
  /** Whether the list has had a key since the engine started. */
  hasKeys = false
  readonly #send: EngineClient['send']
  readonly #cursors = new Map<string, string>()
  #isListing = false

  constructor({ send }: EngineClient) {
    this.#send = send
  }

  async load(): Promise<void> {
    const [, type] = await Promise.all(inListDatabase(['TYPE', listKey]).map(this.#send))
    if (`${type}` !== 'zset') return
    const commands = inListDatabase(['ZSCORE', listKey, ''], ['ZCARD', listKey])
    const [, mark, count] = await Promise.all(commands.map(this.#send))
    this.isComplete = this.#isListing = mark !== null
    this.hasKeys = Number(count) > 1
  }

  /** Begins the list with all expiring keys so far, because their writer is unknown. */
  async begin(mayHaveKeys: boolean): Promise<void> {
    if (this.#isListing) return
    this.#isListing = true
    for (let cursor = '0'; mayHaveKeys; mayHaveKeys = cursor !== '0') {
      const [next, count] = await this.#send<[Buffer, number]>(['EVAL', adoptScript, '0', cursor])
      this.hasKeys ||= count > 0
      cursor = `${next}`
    }
    this.isComplete = true
  }

  /** Returns the commands that belong in the transaction of a function's write. */
  commandsFor(key: string, expiresAt: number | undefined): Words[] {
    if (!this.#isListing || expiresAt === undefined) return []
    this.hasKeys = true
    return inListDatabase(['ZADD', listKey, `${Math.ceil(expiresAt)}`, key])
  }

  async forget(key: string): Promise<void> {
    if (this.hasKeys && key !== '') await Promise.all(inListDatabase(['ZREM', listKey, key]).map(this.#send))
  }

  async tidy(): Promise<void> {
    if (this.isComplete) await this.#send(['EVAL', tidyScript, '0'])
  }

  /** Evicts expiring keys that are not listed. Returns the bytes freed. */
  async evictOthers(databases: readonly string[], wantedBytes: number): Promise<number> {
    // A database is left after two ends of its scan without a find, which enclose one whole pass.
    const emptyEnds = new Map(databases.map(database => [database, 0]))
    let freedBytes = 0
    for (let pages = 0; pages < pagesMax && emptyEnds.size > 0 && freedBytes < wantedBytes; )
      for (const [database, ends] of emptyEnds) {
        const words = [database, this.#cursors.get(database) ?? '0', `${wantedBytes - freedBytes}`]
        const [next, bytes] = await this.#send<[Buffer, number]>(['EVAL', evictScript, '0', ...words])
        this.#cursors.set(database, `${next}`)
        emptyEnds.set(database, bytes > 0 ? 0 : ends + Number(`${next}` === '0'))
        if (emptyEnds.get(database) === 2) emptyEnds.delete(database)
        freedBytes += bytes
        pages++
      }
    return freedBytes
  }
}
