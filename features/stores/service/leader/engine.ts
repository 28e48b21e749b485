// What runs the commands of a store at its leader: a Valkey or Redis process, or the embedded store.

import type { Duplex } from 'node:stream'
import type { Leading, Parts } from './append-entries.ts'
import type { KeyRequest, KeyResult } from './store-messages.ts'

/** An engine knows nothing of other edges. Its replies must wait until its changes are committed. */
export interface Engine {
  /** Whether so much was deleted that a snapshot would free space on the disk. */
  readonly hasShrunk?: boolean
  /** Opens a connection that speaks the Redis protocol, and needs no password. */
  connect(): Duplex
  /** Faults: store/full, net/unreachable. */
  run(request: KeyRequest): Promise<KeyResult>
  /** Returns what has changed since the last call, as whole transactions. Calls must not overlap. */
  changes(): Promise<Uint8Array>
  /** Works like `changes`, and also copies the values as they are after these changes, or after the entry `at`. */
  snapshot(): Promise<{ readonly changes: Uint8Array; readonly parts: Promise<Parts>; readonly at?: number }>
  close(): void
}

export interface EngineOptions {
  readonly space: string
  /** A snapshot followed by changes. */
  readonly content: Iterable<Uint8Array>
  /** Access for an engine that streams its changes into the log itself. Missing if the store is only read. */
  readonly leading?: Leading
  /** Called when values may have changed without a reply, for example by expiry. */
  onChange(): void
  onEnd(why: string): void
}

export interface Engines {
  /** Returns the format that the installed engine writes, or `embeddedFormat` if there is none. Never rejects. */
  format(): Promise<number>
  /** Faults: net/unreachable, net/limited. */
  open(format: number, options: EngineOptions): Promise<Engine>
}
