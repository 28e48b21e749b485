// The engine of a store while its leader serves clients. Its changes become entries of the log, and each reply waits
// until all changes before it are committed and the lease is still held. That holds for reads too, because they may
// have seen a change that is not committed yet.

import { Duplex } from 'node:stream'
import { Fault, isFault } from '../../../base/fault.ts'
import type { Engine } from './engine.ts'
import type { StoreContext } from './store-context.ts'
import { type Entry, inPieces, jsonBytes, type StoreLog } from './store-log.ts'
import type { KeyRequest, KeyResult } from './store-messages.ts'

/** The leader of one epoch offers this. */
export interface Leading {
  readonly log: StoreLog
  /** Does nothing once the epoch is over. */
  append(entries: readonly Omit<Entry, 'epoch'>[]): void
  /** Whether the entry is committed, and the lease is held now. */
  isConfirmed(index: number): boolean
  /** Resolves to false if the epoch ends before the entry is confirmed. */
  until(index: number): Promise<boolean>
}

/** While clients are served, a snapshot is taken when the changes exceed both this size and the last snapshot. */
const changesBytesMax = 16 * 1024 * 1024
const idleChangesBytesMax = 64 * 1024
/** Clients are not read while this much waits for its commit. */
const uncommittedBytesMax = 8 * 1024 * 1024
/** An engine's connection is not read while this much waits for its commit. */
const repliesBytesMax = 1024 * 1024
/** An entry costs far more than a command, so the next one waits for the commit of the last, but at most this long. */
const gatherMs = 10
/** A busy store also gathers replies for this many turns of the event loop. An idle one does not wait. */
const gatherTurnsMax = 8
/** Changes of clients are sent between the parts of a snapshot, after this many. */
const partsAtOnce = 2

export class RunningEngine {
  readonly #context: StoreContext
  readonly #leading: Leading
  readonly #engine: Engine
  readonly #format: number
  readonly #onEnd: (why: string) => void
  /** These replies came after the last request for changes. */
  #waiting: (() => void)[] = []
  readonly #held: { readonly index: number; readonly bytes: number; readonly replies: (() => void)[] }[] = []
  /** Each function ends a connection or a request. */
  readonly #users = new Set<() => void>()
  readonly #requests = new Set<Promise<unknown>>()
  #changeIndex: number
  #uncommittedBytes = 0
  #isFlushing = false
  #isDraining = false
  /** Bytes have passed in this turn of the event loop, so more replies are likely in the next one. */
  #isBusy = false
  #cancelGathering: (() => void) | undefined
  #snapshot: 'none' | 'due' | 'running' = 'none'
  #hasEnded = false

  constructor(
    context: StoreContext,
    leading: Leading,
    { engine, format }: { readonly engine: Engine; readonly format: number },
    onEnd: (why: string) => void,
  ) {
    this.#context = context
    this.#leading = leading
    this.#engine = engine
    this.#format = format
    this.#onEnd = onEnd
    this.#changeIndex = leading.log.last.index
  }

  get isInUse(): boolean {
    return this.#users.size > 0 || this.#snapshot !== 'none'
  }

  /** Returns undefined if it has not run the request. Faults: store/full, and net/unreachable if that is unknown. */
  run(request: KeyRequest): Promise<KeyResult> | undefined {
    if (this.#hasEnded || this.#isDraining) return undefined
    const { promise, resolve, reject } = Promise.withResolvers<KeyResult>()
    const fail = (): void => reject(new Fault('net/unreachable', 'the leader of the store has changed'))
    const confirm = (settle: () => void): void =>
      this.afterCommit(() => {
        this.#users.delete(fail)
        this.#requests.delete(promise)
        settle()
      })
    this.#users.add(fail)
    this.#requests.add(promise)
    this.#engine.run(request).then(
      result => confirm(() => resolve(result)),
      error => confirm(() => reject(error)),
    )
    return promise
  }

  /** Takes no more requests, and resolves when the running ones have ended. */
  async drain(): Promise<void> {
    this.#isDraining = true
    await Promise.allSettled(this.#requests)
  }

  /** Opens a connection whose replies wait for their commit. It is closed when the engine or the epoch ends. */
  connect(): Duplex | undefined {
    if (this.#hasEnded) return undefined
    const engine = this.#engine.connect()
    let heldBytes = 0
    let isRead = true
    const regulate = (): void =>
      void (isRead && heldBytes <= repliesBytesMax ? engine.resume() : engine.pause())
    const close = (): void => void client.destroy()
    const client: Duplex = new Duplex({
      write: (chunk, _, done) => {
        this.#isBusy = true
        if (!engine.write(chunk)) engine.once('drain', done)
        else if (this.#uncommittedBytes > uncommittedBytesMax) this.afterCommit(done)
        else done()
      },
      final: done => done(void engine.end()),
      read: () => {
        isRead = true
        regulate()
      },
      destroy: (_, done) => {
        this.#users.delete(close)
        engine.destroy()
        done()
      },
    })
    this.#users.add(close)
    engine.on('data', (chunk: Buffer) => {
      heldBytes += chunk.length
      regulate()
      this.afterCommit(() => {
        heldBytes -= chunk.length
        isRead = client.push(chunk)
        regulate()
      })
    })
    engine.on('error', () => {}).once('close', () => this.afterCommit(() => client.push(null)))
    return client.once('end', close)
  }

  /** Runs the action when everything that the engine has done so far is confirmed. */
  afterCommit(action: () => void): void {
    this.#waiting.push(action)
    if (this.#isFlushing || this.#hasEnded) return
    this.#isFlushing = true
    if (this.#held.length === 0) this.#flushSoon()
    else this.#cancelGathering = this.#context.clock.after(gatherMs, () => this.#flushSoon())
  }

  /** Call it when the commit or the lease has advanced. */
  release(): void {
    while (!this.#hasEnded && this.#held.length > 0 && this.#leading.isConfirmed(this.#held[0]!.index)) {
      const { bytes, replies } = this.#held.shift()!
      this.#uncommittedBytes -= bytes
      this.#isBusy = true
      for (const reply of replies) reply()
    }
    if (this.#held.length === 0 && this.#cancelGathering !== undefined) this.#flushSoon()
  }

  /** Starts a snapshot if that shortens the log of an unused store. Returns whether it did. */
  compact(): boolean {
    if (!this.#isLogLonger(idleChangesBytesMax)) return false
    this.#snapshot = 'due'
    this.afterCommit(() => {})
    return true
  }

  close(): void {
    this.#hasEnded = true
    this.#engine.close()
    for (const end of this.#users) end()
  }

  #flushSoon(turns = 0): void {
    this.#cancelGathering?.()
    this.#cancelGathering = undefined
    this.#context.soon(() => {
      const goesOn = this.#isBusy && turns < gatherTurnsMax
      this.#isBusy = false
      if (goesOn) this.#flushSoon(turns + 1)
      else this.#flush().catch(error => this.#fail(error))
    })
  }

  async #flush(): Promise<void> {
    const { log, append } = this.#leading
    const replies = this.#waiting
    this.#waiting = []
    const isDue =
      this.#snapshot === 'due' || (this.#snapshot === 'none' && this.#isLogLonger(changesBytesMax))
    if (isDue) this.#snapshot = 'running'
    const snapshot = isDue ? await this.#engine.snapshot() : undefined
    const changes = snapshot?.changes ?? (await this.#engine.changes())
    if (this.#hasEnded) return void snapshot?.parts.catch(() => {})
    const pieces = inPieces(changes)
    if (pieces.length > 0) {
      this.#changeIndex = log.last.index + pieces.length
      append(pieces.map((bytes, i) => ({ kind: i === pieces.length - 1 ? 'change' : 'more', bytes })))
    }
    if (snapshot !== undefined) this.#store(log.last.index, snapshot.parts).catch(error => this.#fail(error))
    this.#uncommittedBytes += changes.length
    this.#held.push({ index: this.#changeIndex, bytes: changes.length, replies })
    this.release()
    this.#isFlushing = false
    if (this.#waiting.length > 0) this.afterCommit(() => {})
  }

  async #store(at: number, parts: Promise<Uint8Array[]>): Promise<void> {
    await appendSnapshot(this.#leading, { at, format: this.#format }, await parts, () => this.#hasEnded)
    this.#snapshot = 'none'
  }

  #isLogLonger(bytesMin: number): boolean {
    const { bytes, snapshot } = this.#leading.log
    return bytes - snapshot!.bytes > Math.max(bytesMin, snapshot!.bytes)
  }

  #fail(error: unknown): void {
    if (this.#hasEnded) return
    if (!isFault(error)) this.#context.log.error({ err: error }, 'a store failed because of a bug')
    this.#onEnd((error as Error).message)
  }
}

/** Appends the values as they were after the entry `at`. Resolves to false if it was interrupted. */
export async function appendSnapshot(
  { log, append, until }: Leading,
  { at, format }: { readonly at: number; readonly format: number },
  parts: readonly Uint8Array[],
  hasEnded = (): boolean => false,
): Promise<boolean> {
  const from = log.last.index + 1
  const pieces = parts.flatMap(inPieces)
  for (let i = 0; i < pieces.length && !hasEnded(); i += partsAtOnce) {
    append(pieces.slice(i, i + partsAtOnce).map(bytes => ({ kind: 'part', bytes })))
    if (!(await until(log.last.index))) return false
  }
  if (hasEnded()) return false
  const bytes = parts.reduce((sum, { length }) => sum + length, 0)
  // The earlier list of members is dropped with the entries before the snapshot.
  append([
    { kind: 'members', bytes: jsonBytes(log.members!.list) },
    { kind: 'snapshot', bytes: jsonBytes({ at, from, format, bytes }) },
  ])
  return until(log.last.index)
}
