// Keeps a Valkey or Redis within the limits of its store, without losing a value of a KV namespace
// (docs/design/stores.md).
//
// The engine's own eviction takes any key that its policy covers. So it is on only while all those belong to Redis
// clients, and the limit in force is the site's own. In a store with both kinds, the edge evicts the clients' keys.

import { isFault, withoutFault } from '../../../../base/fault.ts'
import type { EngineClient } from '../../../../services/key-value/io/engine-client.ts'
import type { KeyRequest, KeyResult } from '../leader/store-messages.ts'
import type { StoreAccount } from '../store-accounts.ts'
import { runInEngine } from './engine-keys.ts'
import { KeptKeys } from './kept-keys.ts'

/** Interval between measurements of the engine. Changes of `checkShare` of its limit trigger one sooner. */
const checkMs = 1000
const checkShare = 1 / 64
/** Room above the limit for buffers, and for the writes between two evictions by the edge. */
const slackBytes = 1024 * 1024
const evictionSlackShare = 1 / 8
/** An eviction frees this part of the limit beyond what is needed. */
const evictedShare = 1 / 32
/** Pause after an eviction that found nothing. It ends early if the store grows, because new keys may be evictable. */
const fruitlessMs = 1000

export class EngineLimit {
  readonly #client: EngineClient
  readonly #account: StoreAccount
  readonly #policy: string
  readonly #evictsAll: boolean
  readonly #kept: KeptKeys
  #usedBytes = 0
  /** Memory of the empty engine. */
  #baseBytes = 0
  #changedBytes = 0
  /** Size of the values that functions are writing now. */
  #pendingBytes = 0
  /** Databases that had keys which the policy covers, at the last measurement. */
  #evictable: string[] = []
  #hasWrittenEvictable = false
  #oomErrors = 0
  #configuration = ''
  #checkAt = 0
  #pause = { until: 0, usedBytesMax: 0 }
  /** Measures the effect of the last commands before a pause. */
  #timer: NodeJS.Timeout | undefined

  /** `client` must be allowed to configure the engine. Writes of functions share it, which keeps both in order. */
  constructor(client: EngineClient, account: StoreAccount, policy: string) {
    this.#client = client
    this.#account = account
    this.#policy = policy
    this.#evictsAll = policy.startsWith('allkeys')
    this.#kept = new KeptKeys(client, this.#evictsAll)
  }

  async start(): Promise<void> {
    await this.#kept.load()
    await this.#measure()
    await this.#configure()
  }

  /** After a failure, nothing is evicted until the next start. */
  onRedisClient(): void {
    this.#kept
      .begin(this.#hasWrittenEvictable || this.#evictable.includes('0'))
      .then(() => this.#configure())
      .catch(withoutFault)
  }

  /** Call it before each group of replies, with the size of its changes. Fault net/unreachable. */
  async afterChanges(bytes: number): Promise<void> {
    this.#changedBytes += bytes
    if (performance.now() >= this.#checkAt || this.#changedBytes >= checkShare * this.#account.bytesMax)
      await this.#check()
    else this.#timer ??= setTimeout(() => this.#check().catch(withoutFault), checkMs).unref()
  }

  async #check(): Promise<void> {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#checkAt = performance.now() + checkMs
    await this.#measure()
    // A client may have replaced the list by a key of another type. That must not end the engine.
    if (this.#evictable.includes('0')) await this.#kept.tidy().catch(withoutFault)
    if (!this.#evictsItself) await this.#evictFor(0)
    await this.#configure()
  }

  /** Runs the request of a function. Faults: store/full, net/unreachable. */
  async run(request: KeyRequest): Promise<KeyResult> {
    if (request.kind === 'put') return this.#put(request)
    const result = runInEngine(this.#client, request)
    if (request.kind === 'delete') await Promise.all([result, this.#kept.forget(request.key)])
    return result
  }

  async #put(request: KeyRequest & { kind: 'put' }): Promise<KeyResult> {
    const { key, value, expiresAt } = request
    const bytes = key.length + value.length
    const fits = (): boolean =>
      this.#usedBytes + this.#changedBytes + this.#pendingBytes + bytes <= this.#account.allowedBytes()
    if (!fits()) {
      const oldBytes = (await this.#client.send<number>(['STRLEN', key]).catch(withoutFault)) ?? 0
      const growth = oldBytes > 0 ? value.length - oldBytes : bytes
      await this.#measure()
      await this.#evictFor(growth)
      if (growth > 0 && this.#usedBytes + this.#pendingBytes + growth > this.#account.allowedBytes())
        throw this.#account.refuse()
    }
    this.#hasWrittenEvictable ||= this.#evictsAll || expiresAt !== undefined
    this.#pendingBytes += bytes
    try {
      const listing = this.#kept.commandsFor(key, expiresAt)
      const [, result] = await Promise.all([this.#configure(), runInEngine(this.#client, request, listing)])
      this.#changedBytes += bytes
      return result
    } catch (error) {
      throw isFault(error, 'store/full') ? this.#account.refuse() : error
    } finally {
      this.#pendingBytes -= bytes
    }
  }

  get #mayEvict(): boolean {
    const account = this.#account
    return (
      this.#policy !== 'noeviction' && this.#kept.isComplete && account.allowedBytes() === account.bytesMax
    )
  }

  get #evictsItself(): boolean {
    return this.#mayEvict && !this.#kept.hasKeys
  }

  async #evictFor(growth: number): Promise<void> {
    const { bytesMax } = this.#account
    const excess = this.#usedBytes + growth - bytesMax
    const isPaused = performance.now() < this.#pause.until && this.#usedBytes <= this.#pause.usedBytesMax
    if (excess <= 0 || growth > bytesMax || !this.#mayEvict || isPaused) return
    // The script needs the idle times of keys, which an LFU policy does not keep.
    if (this.#evictsItself) await this.#configure('noeviction')
    const evicting = this.#kept.evictOthers(this.#evictable, Math.ceil(excess + evictedShare * bytesMax))
    if (await evicting.catch(withoutFault)) await this.#measure()
    else
      this.#pause = {
        until: performance.now() + fruitlessMs,
        usedBytesMax: this.#usedBytes + checkShare * bytesMax,
      }
  }

  /** Sends its command at once, so a write that follows on the connection finds the new settings. */
  async #configure(policy = this.#evictsItself ? this.#policy : 'noeviction'): Promise<void> {
    const allowedBytes = this.#account.allowedBytes()
    const isEvictedHere = this.#mayEvict && this.#kept.hasKeys
    // The edge has admitted the pending values. The engine counts them beside those that they replace.
    const pendingBytes = 2 * slackBytes * Math.round(this.#pendingBytes / slackBytes)
    const slack = slackBytes + pendingBytes + (isEvictedHere ? evictionSlackShare * allowedBytes : 0)
    const bytes = this.#baseBytes + allowedBytes + slack
    const args = ['maxmemory-policy', policy, 'maxmemory', `${Math.ceil(bytes)}`]
    if (this.#configuration === `${args}`) return
    this.#configuration = `${args}`
    await this.#client.send(['CONFIG', 'SET', ...args]).catch(error => {
      // No write may follow under unknown settings. Without this client, the next check ends the engine.
      this.#client.close()
      throw error
    })
  }

  async #measure(): Promise<void> {
    const info = `${await this.#client.send<Buffer>(['INFO', 'memory', 'keyspace', 'errorstats'])}`
    const field = (name: string): number =>
      Number(new RegExp(`^${name}:\\D*(\\d+)`, 'm').exec(info)?.[1] ?? 0)
    const bufferedBytes = field('mem_clients_normal') + field('mem_total_replication_buffers')
    this.#baseBytes = field('used_memory_startup')
    this.#usedBytes = Math.max(0, field('used_memory') - this.#baseBytes - bufferedBytes)
    this.#changedBytes = 0
    const lines = this.#evictsAll ? /^db(\d+):/gm : /^db(\d+):keys=\d+,expires=[1-9]/gm
    this.#evictable = [...info.matchAll(lines)].map(([, database]) => database!)
    this.#account.setUsed(this.#usedBytes)
    if (field('errorstat_OOM') > this.#oomErrors) this.#account.refuse()
    this.#oomErrors = field('errorstat_OOM')
  }
}
