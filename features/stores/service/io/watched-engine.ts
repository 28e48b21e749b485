// Adds to the engine of a key-value store what its limits need: when it was last used, and whether it has shrunk.

import type { Duplex } from 'node:stream'
import type { Engine } from '../leader/engine.ts'
import type { KeyRequest, KeyResult } from '../leader/store-messages.ts'
import type { StoreAccount } from '../store-accounts.ts'

export interface WatchedEngineOptions {
  readonly account: StoreAccount
  readonly now: () => number
  readonly onClose: () => void
}

/** Replies that wait for their commit have left after this time (`stuckMs` in leader/replica.ts). */
const idleMs = 10_000

export class WatchedEngine implements Engine {
  usedAt: number
  readonly #engine: Engine
  readonly #options: WatchedEngineOptions
  #users = 0

  constructor(engine: Engine, options: WatchedEngineOptions) {
    this.#engine = engine
    this.#options = options
    this.usedAt = options.now()
  }

  /** Whether it can end without failing a request or a connection. */
  get isIdle(): boolean {
    return this.#users === 0 && this.#options.now() - this.usedAt >= idleMs
  }

  get hasShrunk(): boolean {
    return this.#options.account.hasShrunk
  }

  connect(): Duplex {
    this.#users++
    return this.#engine.connect().once('close', this.#leave)
  }

  run(request: KeyRequest): Promise<KeyResult> {
    this.#users++
    return this.#engine.run(request).finally(this.#leave)
  }

  changes(): Promise<Uint8Array> {
    return this.#engine.changes()
  }

  snapshot(): ReturnType<Engine['snapshot']> {
    this.#options.account.compacted()
    return this.#engine.snapshot()
  }

  close(): void {
    this.#options.onClose()
    this.#engine.close()
  }

  readonly #leave = (): void => {
    this.#users--
    this.usedAt = this.#options.now()
  }
}
