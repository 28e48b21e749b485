// The engine of a store while its leader serves clients. Its changes become entries of the log, and each reply waits
// until all changes before it are committed and the lease is still held. That holds for reads too, because they may
// have seen a change that is not committed yet.

import { Duplex } from 'node:stream'
import { isFault } from '../../../../base/fault.ts'
import { inPieces } from '../../../../services/key-value/store-log.ts'
import { RedisScanner } from '../redis-scanner.ts'
import { appendSnapshot, type Leading, leaderChanged, type Parts } from './append-entries.ts'
import type { Engine } from './engine.ts'
import type { StoreContext } from './store-context.ts'
import type { KeyRequest, KeyResult } from './store-messages.ts'

/** While clients are served, a snapshot is taken when the changes exceed both this size and the last snapshot. */
const changesBytesMax = 16 * 1024 * 1024
const idleChangesBytesMax = 64 * 1024
/** Uncommitted bytes at which reading from clients pauses. */
const uncommittedBytesMax = 8 * 1024 * 1024
/** Bytes of replies awaiting commit at which reading from the engine's connection pauses. */
const repliesBytesMax = 1024 * 1024
/** An entry costs far more than a command, so the next one waits for the commit of the last, but at most this long. */
const gatherMs = 10
/**
 * Clients that have just got their replies often send again at once. The next entry waits for as many replies, for as
 * long as the last commit took, but at most this long. A single client never waits for it.
 */
const returnMsMax = 5

/** Replies waiting for the same log entry. */
interface Group {
  readonly index: number
  readonly bytes: number
  readonly appendedAt: number
  readonly count: number
  readonly actions: readonly (() => void)[]
}

export class RunningEngine {
  readonly #context: StoreContext
  readonly #leading: Leading
  readonly #engine: Engine
  readonly #format: number
  readonly #onEnd: (why: string) => void
  /** Replies that arrived after the last request for changes. */
  #waiting: (() => void)[] = []
  #waitingCount = 0
  readonly #held: Group[] = []
  /** Callbacks that each close a connection or abort a request. */
  readonly #users = new Set<() => void>()
  readonly #requests = new Set<Promise<unknown>>()
  #changeIndex: number
  #uncommittedBytes = 0
  #isFlushing = false
  #isDraining = false
  /** The next entry waits until this time, or for this number of replies. */
  #expected = { untilAt: 0, count: 0 }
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
    const fail = (): void => reject(leaderChanged())
    const confirm = (settle: () => void): void =>
      this.afterCommit(() => {
        this.#users.delete(fail)
        this.#requests.delete(promise)
        settle()
      }, 1)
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
    const replies = new RedisScanner('replies')
    let heldBytes = 0
    let isRead = true
    const regulate = (): void =>
      void (isRead && heldBytes <= repliesBytesMax ? engine.resume() : engine.pause())
    const close = (): void => void client.destroy()
    const client: Duplex = new Duplex({
      write: (chunk, _, done) => {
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
      }, replies.count(chunk))
    })
    engine.on('error', () => {}).once('close', () => this.afterCommit(() => client.push(null)))
    return client.once('end', close)
  }

  /** Runs the action, which sends `count` replies, when everything that the engine has done so far is confirmed. */
  afterCommit(action: () => void, count = 0): void {
    this.#waiting.push(action)
    this.#waitingCount += count
    this.#gather()
  }

  /** Call it when the commit or the lease has advanced. */
  release(): void {
    while (!this.#hasEnded && this.#held.length > 0 && this.#leading.isConfirmed(this.#held[0]!.index)) {
      const { bytes, appendedAt, count, actions } = this.#held.shift()!
      const now = this.#context.clock.now()
      const waitMs = bytes > 0 ? Math.min(now - appendedAt, returnMsMax) : 0
      this.#expected = { untilAt: now + waitMs, count: this.#waitingCount + count }
      this.#uncommittedBytes -= bytes
      this.#stopGathering()
      for (const action of actions) action()
    }
    this.#gather()
  }

  /** Starts a snapshot if that shortens the log of an unused store. Returns whether it did. */
  compact(): boolean {
    if (!this.#engine.hasShrunk && !this.#isLogLonger(idleChangesBytesMax)) return false
    this.#snapshot = 'due'
    this.afterCommit(() => {})
    return true
  }

  close(): void {
    this.#hasEnded = true
    this.#stopGathering()
    this.#engine.close()
    for (const end of this.#users) end()
  }

  /** Decides when the waiting replies get their entry. */
  #gather(): void {
    if (this.#isFlushing || this.#hasEnded || this.#waiting.length === 0) return
    const { clock } = this.#context
    const { untilAt, count } = this.#expected
    const waitMs = this.#held.length > 0 ? gatherMs : this.#waitingCount < count ? untilAt - clock.now() : 0
    if (waitMs > 0) this.#cancelGathering ??= clock.after(waitMs, () => this.#flushSoon())
    else this.#flushSoon()
  }

  #stopGathering(): void {
    this.#cancelGathering?.()
    this.#cancelGathering = undefined
  }

  #flushSoon(): void {
    this.#stopGathering()
    this.#isFlushing = true
    this.#context.soon(() => this.#flush().catch(error => this.#fail(error)))
  }

  async #flush(): Promise<void> {
    const { log, append } = this.#leading
    const group = { actions: this.#waiting, count: this.#waitingCount, appendedAt: this.#context.clock.now() }
    this.#waiting = []
    this.#waitingCount = 0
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
    if (snapshot !== undefined)
      this.#store(snapshot.at ?? log.last.index, snapshot.parts).catch(error => this.#fail(error))
    this.#uncommittedBytes += changes.length
    this.#held.push({ index: this.#changeIndex, bytes: changes.length, ...group })
    this.#isFlushing = false
    this.release()
  }

  async #store(at: number, parts: Promise<Parts>): Promise<void> {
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
