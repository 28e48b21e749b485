// The engine of a store whose edges have no Valkey or Redis: its values are in the memory of the leader's process.

import type { Duplex } from 'node:stream'
import { type ClockHistory, postponed } from '../../../base/clock-history.ts'
import { clockToleranceMs } from '../../../overlay/health/clock-vote.ts'
import { onlyInternal } from '../internal-stores.ts'
import { readLimitOf, sizeOnly } from '../large-values.ts'
import type { Engine } from '../leader/engine.ts'
import type { KeyRequest, KeyResult } from '../leader/store-messages.ts'
import { writeReply } from '../redis-protocol.ts'
import type { StoreAccount } from '../store-accounts.ts'
import { type Change, type KeyRange, type StoredValue, sizeOf } from '../value-store.ts'
import type { CommandContext } from './redis-values.ts'
import { type EmbeddedOptions, embeddedServer } from './serve-commands.ts'
import { inParts, readRecords, recordOf, type Value } from './value-records.ts'

export interface EmbeddedEngineOptions extends EmbeddedOptions {
  readonly space: string
  readonly account: StoreAccount
  readonly clockHistory?: ClockHistory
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
      if (bytes > readLimitOf(request)) return sizeOnly(request, bytes)
      return { found: found?.value && { value: found.value, metadata: found.metadata } }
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
      const { key, value, metadata, expiresAt } = request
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
  /** Values that expired in a gap of the clock. They are not swept, and take none of the store's room. */
  readonly #hidden = new Set<Value>()
  #countedGaps = ''
  #bytes = 0
  #sweptAt = 0
  #last: Promise<unknown> = Promise.resolve()

  private constructor(options: EmbeddedEngineOptions, values: Map<string, Value>) {
    this.#options = options
    this.#values = values
    this.#recount()
    const inOneStep = this.#inOneStep.bind(this)
    this.connect = embeddedServer(options, { values: this, site: options.space, inOneStep })
  }

  /** Fault bytes/malformed. */
  static async open(options: EmbeddedEngineOptions, content: Iterable<Uint8Array>): Promise<EmbeddedEngine> {
    return new EmbeddedEngine(options, await readRecords(content))
  }

  run(request: KeyRequest): Promise<KeyResult> {
    return this.#inOneStep(() => runRequest({ values: this, site: this.#options.space }, request))
  }

  changes(): Promise<Uint8Array> {
    return this.#inOneStep(async () => this.#takeChanges())
  }

  snapshot(): ReturnType<Engine['snapshot']> {
    return this.#inOneStep(async () => {
      this.#sweep(this.#options.clockHistory?.sweepDate())
      const records = Array.from(this.#values, ([key, value]) => recordOf(key, value))
      return { changes: this.#takeChanges(), parts: inParts(records) }
    })
  }

  close(): void {}

  async get(_site: string, key: string): Promise<StoredValue | undefined> {
    return this.#find(key)
  }

  async change(_site: string, key: string, next: Change): Promise<void> {
    const current = this.#find(key)
    // A hidden value must not return after a DEL.
    if (current === undefined) this.#set(key, undefined)
    const wanted = next(current)
    if (wanted === undefined) return
    const { value, metadata } = wanted
    // A command that keeps the expiry must not store the postponed one.
    const expiresAt = (wanted.expiresAt === current?.expiresAt ? this.#values.get(key) : wanted)?.expiresAt
    const stored = value && { value, metadata, expiresAt }
    const { account } = this.#options
    const growth = (): number => this.#bytesOf(key, stored) - this.#bytesOf(key, this.#values.get(key))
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
    let at = 0
    let end = sorted.length
    while (at < end) {
      const middle = (at + end) >> 1
      if (isBefore(sorted[middle]!)) at = middle + 1
      else end = middle
    }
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
        this.#recount()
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

  /**
   * An expiry is logged as a deletion, so that a leader with a slightly slower clock does not bring the key back. What
   * expired during downtime is only hidden at first, because the machine may have started with a wrong date.
   */
  #find(key: string): StoredValue | undefined {
    const found = this.#values.get(key)
    if (found?.expiresAt === undefined) return found && { ...found, version: 0 }
    const { clockHistory } = this.#options
    const now = this.#options.now()
    const expiresAt = postponed(found.expiresAt, clockHistory?.skipped() ?? [])
    if (expiresAt > now) return { ...found, expiresAt, version: 0 }
    if (this.#hidden.has(found)) return undefined
    if (expiresAt > now - 2 * clockToleranceMs || expiresAt <= (clockHistory?.sweepDate() ?? now))
      this.#set(key, undefined)
    return undefined
  }

  #set(key: string, value: Value | undefined): void {
    const before = this.#values.get(key)
    if (before === value) return
    if (!this.#undo.has(key)) this.#undo.set(key, before)
    this.#changed.add(key)
    this.#bytes += this.#bytesOf(key, value) - this.#bytesOf(key, before)
    if (before === undefined) this.#sorted = undefined
    if (value === undefined) this.#values.delete(key)
    else this.#values.set(key, value)
  }

  #sweep(date = this.#options.now()): void {
    if (Math.abs(date - this.#sweptAt) < sweepMs) return
    this.#sweptAt = date
    const skipped = this.#options.clockHistory?.skipped() ?? []
    for (const [key, value] of this.#values)
      if (postponed(value.expiresAt ?? Infinity, skipped) <= date && !this.#hidden.has(value))
        this.#set(key, undefined)
  }

  #recount(): void {
    const { account, clockHistory } = this.#options
    const gaps = clockHistory?.gaps() ?? []
    if (JSON.stringify(gaps) === this.#countedGaps) return
    this.#countedGaps = JSON.stringify(gaps)
    this.#hidden.clear()
    this.#bytes = 0
    const skipped = clockHistory?.skipped() ?? []
    // A client can write values with a date in a gap. A store is at most twice as full after a correction.
    let roomBytes = 2 * gaps.length * account.bytesMax
    for (const [key, value] of this.#values) {
      const at = postponed(value.expiresAt ?? Infinity, skipped)
      const bytes = this.#bytesOf(key, value)
      if (gaps.some(({ from, to }) => at > from && at <= to) && (roomBytes -= bytes) >= 0)
        this.#hidden.add(value)
      else this.#bytes += bytes
    }
    account.setUsed(this.#bytes)
  }

  #bytesOf(key: string, value: Value | undefined): number {
    return value === undefined || this.#hidden.has(value) ? 0 : Buffer.byteLength(key) + sizeOf(value)
  }

  #takeChanges(): Uint8Array {
    const parts: Uint8Array[] = []
    for (const key of this.#changed) writeReply(recordOf(key, this.#values.get(key)), 2, parts)
    this.#changed.clear()
    return Buffer.concat(parts)
  }
}

/** UTF-16 has the order of UTF-8, except that surrogates come before the last characters of the basic plane. */
function compareKeys(a: string, b: string): number {
  if (/[\ue000-\uffff]/.test(a + b)) return Buffer.compare(Buffer.from(a), Buffer.from(b))
  return a < b ? -1 : a > b ? 1 : 0
}
