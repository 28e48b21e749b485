// Applies the writes of clients to the copies of keys that may have expired only because the clock is wrong
// (decision 0111). postponed-expiry.ts makes the copies, and describes their names.

import { hash } from 'node:crypto'
import type { SkippedDates } from '../../../base/clock-history.ts'
import { Fault } from '../../../base/fault.ts'
import { type Args, metadataDatabase } from '../embedded/engine-commands.ts'
import { type EngineClient, inMetadataDatabase } from './engine-keys.ts'
import { bufferBytes } from './engine-process.ts'
import { hiddenKeys, hiddenPrefix, scratchKey, unloggedKey } from './postponed-expiry.ts'
import { restoreHidden } from './restore-hidden.ts'
import { type CommandInfo, type Write, WriteMonitor } from './write-monitor.ts'

/** Copies can be larger than their keys. A client can forge them, so each gap excuses at most this many full stores. */
const storesPerGap = 4
/** The least memory of an entry beside its text, and the padding that MEMORY USAGE omits. */
const entryBytes = 24
const paddingBytes = 8
const cutsMax = 100

/** Takes the hashes, and brings them back after a SWAPDB of their own database. */
const gatherScript = `for database = 0, ${metadataDatabase - 1} do
  redis.call('SELECT', database)
  for _, key in ipairs(KEYS) do redis.call('MOVE', key, ${metadataDatabase}) end
end`
/** Takes a hash and names. Returns the freed bytes, or -1 if no copy is left. A SWAPDB may not be reported yet. */
const discardScript = `if redis.call('EXISTS', KEYS[1]) == 0 then ${gatherScript} end
redis.call('SELECT', ${metadataDatabase})
local bytes = 0
for _, name in ipairs(ARGV) do
  local length = redis.call('HSTRLEN', KEYS[1], name)
  if length > 0 then bytes = bytes + redis.call('HDEL', KEYS[1], name) * (${entryBytes} + #name + length) end
end
return redis.call('EXISTS', KEYS[1]) == 0 and -1 or bytes`
const swapScript = `redis.pcall('RENAME', KEYS[1], '${scratchKey}')
redis.pcall('RENAME', KEYS[2], KEYS[1])
redis.pcall('RENAME', '${scratchKey}', KEYS[2])`

export class HiddenKeys {
  readonly #control: EngineClient
  readonly #gaps: () => SkippedDates[]
  #monitor: WriteMonitor | undefined
  #swapCount = 0
  /** By database. Measured only at the start, so that a client gains no room by writing to the hashes. */
  readonly #sizes = hiddenKeys.map(() => ({ bytes: 0 }))

  constructor(control: EngineClient, gaps: () => SkippedDates[]) {
    this.#control = control
    this.#gaps = gaps
  }

  async start(socket: string, password: string): Promise<void> {
    if ((await this.#send(['EXISTS', unloggedKey, ...hiddenKeys])) === 0) return
    // Valkey would free deleted copies in the background, and evict keys for them meanwhile.
    await this.#send(['CONFIG', 'SET', 'lazyfree-lazy-user-del', 'no'])
    await restoreHidden(this.#control, this.#gaps())
    for (const [database, key] of hiddenKeys.entries())
      this.#sizes[database]!.bytes =
        Number(await this.#send(['MEMORY', 'USAGE', key, 'SAMPLES', '0'])) +
        paddingBytes * (await this.#send<number>(['HLEN', key]))
    // MONITOR quotes a byte as up to four, and shows the arguments of a script twice. That takes time too.
    await this.#send(['CONFIG', 'SET', 'maxmemory-clients', `${3 * bufferBytes}`, 'lua-time-limit', '30000'])
    const commands = await this.#send<CommandInfo[]>(['COMMAND'])
    this.#monitor = new WriteMonitor(socket, password, commands, writes => this.#apply(writes))
    await this.#update()
  }

  get exist(): boolean {
    return this.#monitor !== undefined
  }

  /** Returns the memory that does not count against a store's limit of `bytesMax`. */
  excusedBytes(bytesMax: number): number {
    const bytes = this.#sizes.reduce((sum, { bytes }) => sum + bytes, 0)
    return this.exist ? Math.min(bytes, storesPerGap * bytesMax * Math.max(1, this.#gaps().length)) : 0
  }

  /**
   * Returns an offset up to which changes may be committed: it is never between a SWAPDB and the move of its copies.
   * Fault net/unreachable, after which nothing may be committed.
   */
  async cut(nextOffset: () => Promise<number>): Promise<number> {
    await this.#update()
    for (let i = 0; i < cutsMax; i++) {
      const swapCount = this.#swapCount
      const offset = await nextOffset()
      await this.#monitor?.catchUp()
      if (swapCount === this.#swapCount) return offset
    }
    throw new Fault('net/unreachable', 'a client keeps swapping databases')
  }

  async #update(): Promise<void> {
    if (this.#monitor === undefined) return
    await this.#monitor.catchUp()
    if (this.#gaps().length > 0 && this.#sizes.some(({ bytes }) => bytes > 0)) return
    this.#monitor.close()
    await this.#send(['DEL', ...hiddenKeys])
    this.#monitor = undefined
    await this.#send(['CONFIG', 'SET', 'maxmemory-clients', `${bufferBytes}`, 'lua-time-limit', '5000'])
  }

  async #apply(writes: readonly Write[]): Promise<void> {
    if (writes.some(({ command }) => command === 'swapdb'))
      await this.#send(['EVAL', gatherScript, `${hiddenKeys.length}`, ...hiddenKeys])
    const names = new Map<number, string[]>()
    for (const write of writes) {
      const { command, database, args } = write
      if (command === 'flushall' || (command === 'flushdb' && database === metadataDatabase))
        for (const size of this.#sizes) size.bytes = 0
      else if (command === 'flushdb') {
        await this.#send(['DEL', hiddenKeys[database]!])
        this.#sizes[database]!.bytes = 0
      } else if (command === 'swapdb') {
        await this.#discard(names)
        await this.#swap(args)
        this.#swapCount++
      } else if (database !== metadataDatabase || !args[0]?.startsWith(hiddenPrefix)) {
        if (!names.has(database)) names.set(database, [])
        for (const name of namesOf(write)) names.get(database)!.push(name)
      }
    }
    await this.#discard(names)
  }

  async #discard(namesByDatabase: Map<number, string[]>): Promise<void> {
    for (const [database, names] of namesByDatabase) {
      const size = this.#sizes[database]!
      if (size.bytes === 0 || names.length === 0) continue
      const key = hiddenKeys[database]!
      const fields = [...new Set(names)].map(name => Buffer.from(name, 'latin1'))
      const freed = await this.#send<number>(['EVAL', discardScript, '1', key, ...fields])
      size.bytes = freed < 0 ? 0 : Math.max(1, size.bytes - freed)
    }
    namesByDatabase.clear()
  }

  async #swap(databases: readonly string[]): Promise<void> {
    const [a = -1, b = -1] = databases.map(database => hiddenKeys.indexOf(hiddenPrefix + database))
    // MONITOR also shows a command that has failed.
    if (a < 0 || b < 0) return
    await this.#send(['EVAL', swapScript, '2', hiddenKeys[a]!, hiddenKeys[b]!])
    ;[this.#sizes[a], this.#sizes[b]] = [this.#sizes[b]!, this.#sizes[a]!]
  }

  async #send<Reply>(command: Args): Promise<Reply> {
    return (await Promise.all(inMetadataDatabase(command).map(this.#control.send)))[1] as Reply
  }
}

function namesOf({ command, args }: Write): string[] {
  const [key = '', ...fields] = args
  if (command.startsWith('h')) {
    const digest = hash('sha1', Buffer.from(key, 'latin1'))
    return [`k${key}`, ...fields.map(field => `f${digest}${field}`)]
  }
  if (/^(p?expire(at)?|persist)$/.test(command)) return [`k${key}`, `e${key}`]
  return args.flatMap(key => [`k${key}`, `h${key}`])
}
