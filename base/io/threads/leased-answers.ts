// A thread's cache of answers from the main thread. Each answer is a lease (Gray and Cheriton, SOSP 1989): it expires,
// and the main thread can revoke all of them at once through a counter in shared memory, without a message.

import type { LRUCache } from 'lru-cache'
import { boundedCache } from '../../cache-bound.ts'
import { createSingleFlight } from '../../concurrency/single-flight.ts'

export interface Leased<Value> {
  readonly value: Value
  readonly validMs: number
}

/** Counter of revocations, which can be sent over a link. */
export type Epoch = Int32Array<SharedArrayBuffer>

export const createEpoch = (): Epoch => new Int32Array(new SharedArrayBuffer(4))

/** Once this returns, no new lookup in any thread gets an earlier answer. */
export function revokeLeases(epoch: Epoch): void {
  Atomics.add(epoch, 0, 1)
}

interface Options<Value> {
  readonly epoch: Epoch
  readonly entriesMax: number
  readonly now: () => number
  readonly ask: (key: string, signal: AbortSignal) => Promise<Leased<Value>>
  /** Age at which an answer in use is renewed in the background. By default it only expires. */
  readonly renewMs?: number
}

interface Entry<Value> {
  readonly value: Value
  readonly epoch: number
  readonly expiresAt: number
  renewAt: number
}

export class LeasedAnswers<Value> {
  readonly #options: Options<Value>
  readonly #entries: LRUCache<string, Entry<Value>>
  readonly #questions = createSingleFlight<Value>()

  constructor(options: Options<Value>) {
    this.#options = options
    this.#entries = boundedCache(options.entriesMax)
  }

  /** Returns synchronously while the lease lasts. Reads the signal only otherwise. */
  get(key: string, asker?: { readonly signal: AbortSignal }): Value | Promise<Value> {
    const entry = this.#entries.get(key)
    const epoch = Atomics.load(this.#options.epoch, 0)
    const now = this.#options.now()
    if (entry?.epoch !== epoch || now >= entry.expiresAt) return this.#ask(key, epoch, asker?.signal)
    if (now >= entry.renewAt) {
      entry.renewAt = Infinity
      // The first caller after the expiry gets the error.
      this.#ask(key, epoch).catch(() => {})
    }
    return entry.value
  }

  #ask(key: string, epoch: number, signal?: AbortSignal): Promise<Value> {
    const { ask, now, renewMs = Infinity } = this.#options
    const load = async (all: AbortSignal): Promise<Value> => {
      const askedAt = now()
      const { value, validMs } = await ask(key, all)
      this.#entries.set(key, { value, epoch, expiresAt: askedAt + validMs, renewAt: askedAt + renewMs })
      return value
    }
    return this.#questions.join(`${epoch} ${key}`, load, signal)
  }
}
