// Tells the values of KV namespaces, which are never evicted, from the keys of Redis clients.
//
// Both are ordinary keys of database 0, so a sorted set beside their metadata lists the former, scored by expiry. Its
// member "" says that the list is complete. A store that no Redis client has used needs no list: it evicts nothing.
// Values without an expiry are listed only once a leader has had an `allkeys-*` policy.

import type { EngineClient } from '../../../../services/key-value/io/engine-client.ts'
import { type Args, metadataDatabase } from '../embedded/engine-commands.ts'
import { inMetadataDatabase } from './engine-keys.ts'

export const listKey = 'inxt:kept'
/** Scores of the member "", by the values that the list covers. Both are later than any expiry. */
const marks = { expiring: '+inf', all: '1e18' }
/** First line of each script, which lets it run in a full store. */
const head = '#!lua flags=allow-oom\n'

/**
 * Takes a cursor, and whether keys without an expiry count. Lists one page of the keys that a function may have
 * written. Returns the next cursor and their number.
 */
const adoptScript = `${head}local page, count = redis.call('SCAN', ARGV[1], 'COUNT', 1000), 0
for _, key in ipairs(page[2]) do
  local at, kind = redis.call('PEXPIRETIME', key), redis.call('TYPE', key).ok
  if (at > 0 or ARGV[2] == 'true') and key ~= '' and (kind == 'string' or kind == 'hash') then
    redis.call('SELECT', ${metadataDatabase})
    redis.call('ZADD', '${listKey}', at > 0 and at or '+inf', key)
    redis.call('SELECT', 0)
    count = count + 1
  end
end
return {page[1], count}`

/** Takes a mark, and sets it. Drops expired members, and a sample of those that Redis clients have deleted. */
const tidyScript = `${head}redis.call('SELECT', ${metadataDatabase})
redis.call('ZADD', '${listKey}', ARGV[1], '')
for _, key in ipairs(redis.call('ZRANDMEMBER', '${listKey}', 100)) do
  redis.call('SELECT', 0)
  local isGone = key ~= '' and redis.call('EXISTS', key) == 0
  redis.call('SELECT', ${metadataDatabase})
  if isGone then redis.call('ZREM', '${listKey}', key) end
end
return redis.call('ZREMRANGEBYSCORE', '${listKey}', 0, redis.call('TIME')[1] .. '000')`

/**
 * Takes a database, a cursor, the bytes wanted, whether keys without an expiry may go, and `hasKeys`. Of one page, it
 * evicts up to half of the keys that may go, the least recently used first. Returns the cursor and the bytes freed.
 */
const evictScript = `${head}redis.call('SELECT', ARGV[1])
local page, found, freed = redis.call('SCAN', ARGV[2], 'COUNT', 500), {}, 0
local function isKept(key)
  if ARGV[1] == '${metadataDatabase}' then return string.sub(key, 1, 5) == 'inxt:' end
  if ARGV[1] ~= '0' or ARGV[5] == 'false' then return false end
  redis.call('SELECT', ${metadataDatabase})
  local score = redis.call('ZSCORE', '${listKey}', key)
  redis.call('SELECT', 0)
  return score
end
for _, key in ipairs(page[2]) do
  local ttl = redis.call('PTTL', key)
  local mayGo = ttl > 0 or (ttl == -1 and ARGV[4] == 'true')
  if mayGo and not isKept(key) then found[#found + 1] = {key, redis.call('OBJECT', 'IDLETIME', key), ttl} end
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

export class KeptKeys {
  /** Whether every KV value that the policy could evict is listed. Nothing may be evicted before. */
  isComplete = false
  /** Whether the list has had a key since the engine started. */
  hasKeys = false
  readonly #send: EngineClient['send']
  readonly #cursors = new Map<string, string>()
  readonly #evictsAll: boolean
  #listsAll: boolean
  #isListing = false
  #hasBegun = false

  /** With `evictsAll`, keys of Redis clients need no expiry to be evicted. */
  constructor({ send }: EngineClient, evictsAll: boolean) {
    this.#send = send
    this.#evictsAll = this.#listsAll = evictsAll
  }

  async load(): Promise<void> {
    const [, type] = await Promise.all(inMetadataDatabase(['TYPE', listKey]).map(this.#send))
    if (`${type}` !== 'zset') return
    const commands = inMetadataDatabase(['ZSCORE', listKey, ''], ['ZCARD', listKey])
    const [, mark, count] = await Promise.all(commands.map(this.#send))
    const coversAll = Number(`${mark}`) === Number(marks.all)
    // The next leader may have another policy, and trusts the mark.
    this.#listsAll ||= coversAll
    this.#isListing = mark !== null
    this.isComplete = this.#hasBegun = this.#listsAll ? coversAll : this.#isListing
    this.hasKeys = Number(count) > Number(this.#isListing)
  }

  /** Begins the list with all evictable keys so far, because their writer is unknown. */
  async begin(mayHaveKeys: boolean): Promise<void> {
    if (this.#hasBegun) return
    this.#hasBegun = this.#isListing = true
    for (let cursor = '0'; mayHaveKeys; mayHaveKeys = cursor !== '0') {
      const args = [cursor, `${this.#listsAll}`]
      const [next, count] = await this.#send<[Buffer, number]>(['EVAL', adoptScript, '0', ...args])
      this.hasKeys ||= count > 0
      cursor = `${next}`
    }
    this.isComplete = true
  }

  /** Returns the commands that belong in the transaction of a function's write. */
  commandsFor(key: string, expiresAt: number | undefined): Args[] {
    if (!this.#isListing || (expiresAt === undefined && !this.#listsAll)) return []
    this.hasKeys = true
    return inMetadataDatabase([
      'ZADD',
      listKey,
      expiresAt === undefined ? '+inf' : `${Math.ceil(expiresAt)}`,
      key,
    ])
  }

  async forget(key: string): Promise<void> {
    if (this.hasKeys && key !== '')
      await Promise.all(inMetadataDatabase(['ZREM', listKey, key]).map(this.#send))
  }

  async tidy(): Promise<void> {
    if (this.isComplete)
      await this.#send(['EVAL', tidyScript, '0', this.#listsAll ? marks.all : marks.expiring])
  }

  /** Evicts keys that are not listed. Returns the bytes freed. */
  async evictOthers(databases: readonly string[], wantedBytes: number): Promise<number> {
    // Gives up on a database once its scan has wrapped twice without a hit, which covers one full pass.
    const emptyEnds = new Map(databases.map(database => [database, 0]))
    let freedBytes = 0
    for (let pages = 0; pages < pagesMax && emptyEnds.size > 0 && freedBytes < wantedBytes;)
      for (const [database, ends] of emptyEnds) {
        const cursor = this.#cursors.get(database) ?? '0'
        const args = [
          database,
          cursor,
          `${wantedBytes - freedBytes}`,
          `${this.#evictsAll}`,
          `${this.hasKeys}`,
        ]
        const [next, bytes] = await this.#send<[Buffer, number]>(['EVAL', evictScript, '0', ...args])
        this.#cursors.set(database, `${next}`)
        emptyEnds.set(database, bytes > 0 ? 0 : ends + Number(`${next}` === '0'))
        if (emptyEnds.get(database) === 2) emptyEnds.delete(database)
        freedBytes += bytes
        pages++
      }
    return freedBytes
  }
}
