// The engine of a store whose edges have no Valkey or Redis: its values are in the memory of the leader's process.

import type { Duplex } from 'node:stream'
import { firstIndex } from '../../../../base/binary-search.ts'
import {
  type Change,
  type KeyRange,
  type StoredValue,
  sizeOf,
} from '../../../../services/key-value/value-store.ts'
import { onlyInternal } from '../internal-stores.ts'
import { readLimitOf, sizeOnly } from '../large-values.ts'
import type { Engine } from '../leader/engine.ts'
import { type KeyRequest, type KeyResult, neverExpires } from '../leader/store-messages.ts'
import { writeReply } from '../redis-protocol.ts'
import { valueDigest } from '../site-keys.ts'
import type { StoreAccount } from '../store-accounts.ts'
import type { CommandContext } from './redis-values.ts'
import { type EmbeddedOptions, embeddedServer } from './serve-commands.ts'
import { inParts, readRecords, recordOf, type Value } from './value-records.ts'

export interface EmbeddedEngineOptions extends EmbeddedOptions {
  readonly space: string
  readonly account: StoreAccount
}

/** Expired keys that nobody reads are removed at most this often. */
const sweepMs = 1000
/** A list with values ends after this size, because it must fit into a message between edges. */
const listedBytesMax = 4 * 1024 * 1024

/** Runs the request of a function. */
export async function runRequest(
  { values, site }: Pick<CommandContext, 'values' | 'site'>,
  request: KeyRequest,
): Promise<KeyResult> {
  switch (request.kind) {
    case 'get': {
      const found = await values.get(site, request.key)
      const bytes = found?.value?.length ?? 0
      if (bytes > readLimitOf(request)) return sizeOnly(bytes)
      const expiresAt = found?.expiresAt ?? neverExpires
      return { found: found?.value && { value: found.value, metadata: found.metadata, expiresAt } }
    }
    case 'list': {
      const listed = await values.list(site, request)
      if (!request.withValues) return listed
      const keys = []
      let bytes = 0
      for (const entry of listed.keys) {
        if (bytes > listedBytesMax) return { keys, next: keys.at(-1)!.key }
        const value = (await values.get(site, entry.key))?.value
        bytes += value?.length ?? 0
        keys.push({ ...entry, value })
      }
      return { keys, next: listed.next }
    }
    case 'change': {
      for (const { key, value } of request.expected) {
        const found = (await values.get(site, key))?.value
        if (found && value ? Buffer.compare(found, value) !== 0 : found !== value) return { isChanged: false }
      }
      // A copy does not keep the whole message in memory.
      for (const { key, value, metadata, expiresAt } of request.changes)
        await values.change(site, key, () => ({ value: value && new Uint8Array(value), metadata, expiresAt }))
      return { isChanged: true }
    }
    case 'sql':
      throw onlyInternal()
    case 'delete':
      await values.delete(site, request.key)
      return {}
    case 'put': {
      const { key, value, metadata, expiresAt, replaces } = request
      if (replaces && replaces !== valueDigest((await values.get(site, key))?.value))
        return { isChanged: false }
      await values.change(site, key, () => ({ value, metadata, expiresAt }))
      return {}
    }
  }
}

export class EmbeddedEngine implements Engine {
  readonly connect: () => Duplex
  readonly #options: EmbeddedEngineOptions
  readonly #values: Map<string, Value>
  readonly #changed = new Set<string>()
  /** Values overwritten by the running command. */
  readonly #undo = new Map<string, Value | undefined>()
  /** Keys in byte order. Built on demand; may include deleted keys. */
  #sorted: string[] | undefined
  #bytes = 0
  #sweptAt = 0
  #last: Promise<unknown> = Promise.resolve()

  private constructor(options: EmbeddedEngineOptions, values: Map<string, Value>) {
    this.#options = options
    this.#values = values
    for (const [key, value] of values) this.#bytes += bytesOf(key, value)
    options.account.setUsed(this.#bytes)
    const inOneStep = this.#inOneStep.bind(this)
    this.connect = embeddedServer(options, { values: this, site: options.space, inOneStep })
  }

  /** Fault bytes/malformed. */
  static async open(options: EmbeddedEngineOptions, content: Iterable<Uint8Array>): Promise<EmbeddedEngine> {
    const engine = new EmbeddedEngine(options, await readRecords(content))
    // Values that expired while the store slept must not count toward its limit.
    await engine.#inOneStep(async () => engine.#sweep())
    return engine
  }

  run(request: KeyRequest): Promise<KeyResult> {
    return this.#inOneStep(() => runRequest({ values: this, site: this.#options.space }, request))
  }

  changes(): Promise<Uint8Array> {
    return this.#inOneStep(async () => this.#takeChanges())
  }

  snapshot(): ReturnType<Engine['snapshot']> {
    return this.#inOneStep(async () => {
      this.#sweep()
      const records = Array.from(this.#values, ([key, value]) => recordOf(key, value))
      return { changes: this.#takeChanges(), parts: inParts(records) }
    })
  }

  close(): void {}

  async get(_site: string, key: string): Promise<StoredValue | undefined> {
    return this.#find(key)
  }

  async change(_site: string, key: string, next: Change): Promise<void> {
    const wanted = next(this.#find(key))
    if (wanted === undefined) return
    const { value, metadata, expiresAt } = wanted
    const stored = value && { value, metadata, expiresAt }
    const { account } = this.#options
    const growth = (): number => bytesOf(key, stored) - bytesOf(key, this.#values.get(key))
    const isTooMuch = (): boolean => growth() > 0 && this.#bytes + growth() > account.allowedBytes()
    if (isTooMuch()) this.#sweep()
    if (isTooMuch()) throw account.refuse()
    this.#set(key, stored)
  }

  async delete(_site: string, key: string): Promise<void> {
    this.#set(key, undefined)
  }

  async list(_site: string, { prefix, after, countMax }: KeyRange) {
    this.#sorted ??= [...this.#values.keys()].sort(compareKeys)
    const sorted = this.#sorted
    const isBefore = (key: string): boolean =>
      (after !== '' && compareKeys(key, after) <= 0) || compareKeys(key, prefix) < 0
    let at = firstIndex(sorted.length, index => !isBefore(sorted[index]!))
    const keys = []
    for (; sorted[at]?.startsWith(prefix) && keys.length < countMax; at++) {
      const { value, ...rest } = this.#find(sorted[at]!) ?? {}
      if (value !== undefined) keys.push({ ...(rest as StoredValue), key: sorted[at]!, isDeleted: false })
    }
    return { keys, next: sorted[at]?.startsWith(prefix) ? keys.at(-1)?.key : undefined }
  }

  /** A command that fails changes nothing. */
  #inOneStep<Result>(command: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(async () => {
      try {
        return await command()
      } catch (error) {
        for (const [key, value] of this.#undo) this.#set(key, value)
        throw error
      } finally {
        if (this.#undo.size > 0) this.#options.account.setUsed(this.#bytes)
        this.#undo.clear()
      }
    })
    this.#last = result.catch(() => {})
    return result
  }

  /** An expiry is logged as a deletion, so that a leader with a slower clock does not bring the key back. */
  #find(key: string): StoredValue | undefined {
    const found = this.#values.get(key)
    if (found === undefined) return undefined
    if (found.expiresAt === undefined || found.expiresAt > this.#options.now())
      return { ...found, version: 0 }
    this.#set(key, undefined)
    return undefined
  }

  #set(key: string, value: Value | undefined): void {
    const before = this.#values.get(key)
    if (before === value) return
    if (!this.#undo.has(key)) this.#undo.set(key, before)
    this.#changed.add(key)
    this.#bytes += bytesOf(key, value) - bytesOf(key, before)
    if (before === undefined) this.#sorted = undefined
    if (value === undefined) this.#values.delete(key)
    else this.#values.set(key, value)
  }

  #sweep(): void {
    const now = this.#options.now()
    if (Math.abs(now - this.#sweptAt) < sweepMs) return
    this.#sweptAt = now
    for (const [key, { expiresAt = Infinity }] of this.#values)
      if (expiresAt <= now) this.#set(key, undefined)
  }

  #takeChanges(): Uint8Array {
    const parts: Uint8Array[] = []
    for (const key of this.#changed) writeReply(recordOf(key, this.#values.get(key)), 2, parts)
    this.#changed.clear()
    return Buffer.concat(parts)
  }
}

function bytesOf(key: string, value: Value | undefined): number {
  return value === undefined ? 0 : Buffer.byteLength(key) + sizeOf(value)
}

/** UTF-16 has the order of UTF-8, except that surrogates come before the last characters of the basic plane. */
function compareKeys(a: string, b: string): number {
  if (/[\ue000-\uffff]/.test(a + b)) return Buffer.compare(Buffer.from(a), Buffer.from(b))
  return a < b ? -1 : a > b ? 1 : 0
}
