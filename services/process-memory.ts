// Admission control for the child processes of an edge (functions, databases and store engines) and for large values.
//
// A process starts only while memory is really free, so no kind has a fixed part of it. A reserve stays free for the
// growth of running processes and for the page cache. Idle processes of any kind give way to a new one.
//
// The stores of running sites come before new sites. Otherwise a full server would start every site and serve none.

import { Fault } from '../base/fault.ts'
import type { Clock } from '../base/io/clock.ts'
import { type LimitReports, noLimitReports } from '../base/limits/limit-monitor.ts'

export interface MemoryState {
  readonly totalBytes: number
  readonly freeBytes: number
}

export interface IdleProcess {
  /** Time of the last use, on the edge's monotonic clock. */
  readonly usedAt: number
  end(): void
}

export const roomWaitMs = 5000
export const roomCheckMs = 100
/** Longest wait in the stores' queue. A request may need two stores before its timeout. */
const queueMsMax = 12_000
const longWaitMs = 2000
const mib = 1024 ** 2
const reserveShare = 0.2
const reserveBytesMax = 512 * mib
/** Part of the reserve that stores may use. */
const storeShare = 0.35
const measurementTtlMs = 50
/** A collection pauses the main thread, and longer on a larger server. */
const collectionGap = { ms: 2000, perBytes: 512 * mib }
const limit = {
  name: 'the memory of the server',
  hint: 'Add memory, raise the memory limit of the service or container, or stop other programs on this server.',
}

export class ProcessMemory {
  readonly #clock: Clock
  readonly #measure: () => MemoryState
  readonly #reports: LimitReports
  readonly #collectGarbage: (() => unknown) | undefined
  readonly #idleFinders: (() => IdleProcess | undefined)[] = []
  #last: (MemoryState & { readonly at: number }) | undefined
  /** Memory promised to processes that are still starting. */
  #promisedBytes = 0
  #endedAt = -Infinity
  #collectedAt = -Infinity
  /** Stores that wait for memory, the oldest first. */
  readonly #queue = new Set<{ readonly bytes: number }>()
  #movedAt = -Infinity
  /** `storeDelays` for other threads. */
  readonly sharedStoreDelays = new Int32Array(new SharedArrayBuffer(4))

  constructor(
    clock: Clock,
    measure: () => MemoryState,
    reports = noLimitReports,
    collectGarbage?: () => unknown,
  ) {
    this.#clock = clock
    this.#measure = measure
    this.#reports = reports
    this.#collectGarbage = collectGarbage
    reports.watch(() => [
      { ...limit, used: this.usableBytes - this.spareBytes, max: this.usableBytes, unit: 'bytes' },
    ])
  }

  /** Memory of the machine or cgroup. */
  get totalBytes(): number {
    return this.#state.totalBytes
  }

  /** Memory of the machine or cgroup, without the reserve. */
  get usableBytes(): number {
    return this.#state.totalBytes - this.#reserveBytes
  }

  /** Memory for new sites; negative while the reserve is in use. */
  get spareBytes(): number {
    return this.#state.freeBytes - this.#reserveBytes - this.#promisedBytes
  }

  /** Counter that rises while a store has been waiting long for memory. */
  get storeDelays(): number {
    return Atomics.load(this.sharedStoreDelays, 0)
  }

  /** Whether half of the reserve is gone, so that the kernel may soon kill a process. */
  get isCritical(): boolean {
    return this.#state.freeBytes < this.#reserveBytes / 2
  }

  /** Registers a kind of process. `find` returns its least recently used idle one. */
  addIdle(find: () => IdleProcess | undefined): void {
    this.#idleFinders.push(find)
  }

  /** Ends the least recently used idle process, unless the effect of the last call is not measured yet. */
  endIdle(mayEnd = (_: IdleProcess): boolean => true): void {
    const now = this.#clock.now()
    if (now - this.#endedAt < measurementTtlMs) return
    const idle = this.#idleFinders.flatMap(find => find() ?? [])
    const [oldest] = idle.filter(mayEnd).sort((a, b) => a.usedAt - b.usedAt)
    if (oldest === undefined) return
    this.#endedAt = now
    oldest.end()
  }

  /** Like `endIdle`, but the garbage of earlier requests goes first, because it counts as used. */
  makeRoom(mayEnd?: (process: IdleProcess) => boolean): void {
    const now = this.#clock.now()
    const gapMs = collectionGap.ms * Math.max(1, this.#state.totalBytes / collectionGap.perBytes)
    if (this.#collectGarbage === undefined || now - this.#collectedAt < gapMs) this.endIdle(mayEnd)
    else {
      this.#collectedAt = now
      this.#collectGarbage()
    }
  }

  /** Calls `start` as soon as there is memory for the work of a store. Fault function/limited. */
  async admit<T>(expectedBytes: number, start: () => Promise<T>): Promise<T> {
    const turn = { bytes: expectedBytes }
    const queuedAt = this.#clock.now()
    this.#queue.add(turn)
    try {
      while (!this.#hasRoomFor(turn)) {
        const now = this.#clock.now()
        if (now - queuedAt >= longWaitMs) Atomics.add(this.sharedStoreDelays, 0, 1)
        const isStuck = now - Math.max(queuedAt, this.#movedAt) >= roomWaitMs
        if (isStuck || now - queuedAt >= queueMsMax) throw this.refuse()
        this.makeRoom()
        await new Promise<void>(resolve => this.#clock.after(roomCheckMs, resolve))
      }
    } finally {
      this.#queue.delete(turn)
    }
    this.#movedAt = this.#clock.now()
    this.#promisedBytes += expectedBytes
    try {
      return await start()
    } finally {
      this.#promisedBytes -= expectedBytes
      this.#last = undefined
    }
  }

  /** Resolves as soon as the memory is free, for a caller that takes it at once. Fault function/limited. */
  untilFree = (bytes: number): Promise<void> => this.admit(bytes, async () => {})

  /** Counts a refusal for lack of memory, and returns its error. */
  refuse(): Fault {
    this.#reports.refused(limit)
    const totalMb = Math.round(this.#state.totalBytes / mib)
    return new Fault('function/limited', `this server's ${totalMb} MB of memory are in use`, {
      meaning: 'The site needs more memory, and no running process is idle. Its stored data is not affected.',
      hint: 'Try again later. The operator can add memory to this server.',
    })
  }

  #hasRoomFor(turn: object): boolean {
    let leftBytes = this.spareBytes + storeShare * this.#reserveBytes
    for (const waiting of this.#queue) {
      leftBytes -= waiting.bytes
      if (waiting === turn || leftBytes < 0) break
    }
    return leftBytes >= 0
  }

  get #reserveBytes(): number {
    return Math.min(reserveBytesMax, reserveShare * this.#state.totalBytes)
  }

  get #state(): MemoryState {
    const at = this.#clock.now()
    if (this.#last === undefined || at - this.#last.at >= measurementTtlMs)
      this.#last = { ...this.#measure(), at }
    return this.#last
  }
}
