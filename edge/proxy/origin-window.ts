// One thread's view of an origin's window, and of its latest responses. All threads share one record.

import type { SharedCache } from '../../base/io/threads/byte-cache.ts'
import type { SlotQueue, SlotScope } from './slot-queue.ts'
import { addSample, initialWindow, type Sample } from './window-rounds.ts'

export interface WindowOptions extends SlotScope {
  readonly windows: SharedCache
}

const initial = { ...initialWindow, sampledAt: 0, answeredAt: 0, overtakenBefore: 0 }
const names = Object.keys(initial) as (keyof typeof initial)[]
const record = new Float64Array(names.length)
const recordBytes = new Uint8Array(record.buffer)

/** A quick origin gives many samples in this time, which then share one update of the record. */
const syncMs = 5
/** The next busy client may ask for slower pages, so the window starts small again. */
const forgottenAfterMs = 30_000
/** Long enough for an origin to hang, and then to work off its queue. */
const queueRememberedMs = 600_000

export class OriginWindow {
  /** Time of the latest response. */
  answeredAt = 0
  /** A request that was sent before this time is not queued, because a later one has been answered. */
  overtakenBefore = 0
  readonly #options: WindowOptions
  readonly #queue: SlotQueue<number>
  readonly #key: string
  readonly #state = { ...initial }
  readonly #samples: Sample[] = []
  #isKept = false
  #syncedAt = Number.NEGATIVE_INFINITY
  #saturatedAt = Number.NEGATIVE_INFINITY

  constructor(options: WindowOptions, queue: SlotQueue<number>) {
    this.#options = options
    this.#queue = queue
    this.#key = options.scope.toString(36)
  }

  /** Whether the origin has lately had a queue. */
  get isSaturated(): boolean {
    return this.#state.queuedAtSize > 0 || this.#state.sizeBeforeCut > 0
  }

  /** Whether the origin was saturated in the last minutes, even if the window has been forgotten since. */
  wasSaturated(now: number): boolean {
    return now - this.#saturatedAt < queueRememberedMs
  }

  /** Latency without a queue; 0 while unknown. */
  get baseMs(): number {
    return this.#state.baseMs
  }

  get latencyMs(): number {
    return this.#state.latestMs
  }

  /** Like `latencyMs`, but also considers the latest response, so it is known before the first round has ended. */
  recentLatencyMs(now: number): number {
    const isRecent = now - this.answeredAt < forgottenAfterMs
    return Math.max(this.latencyMs, isRecent ? this.answeredAt - this.overtakenBefore : 0)
  }

  /** Returns when the queue last moved; 0 if a request that was sent at this time cannot be in it. */
  queueMovedAt(sentAt: number): number {
    return sentAt < this.overtakenBefore ? 0 : this.answeredAt
  }

  sizeAt(now: number): number {
    if (now - this.#syncedAt >= syncMs) this.sync(now)
    return this.#state.size
  }

  noteResponse(sentAt: number, now: number): void {
    this.answeredAt = now
    if (sentAt > this.overtakenBefore) this.overtakenBefore = sentAt
  }

  add(sample: Sample, now: number): void {
    this.#samples.push(sample)
    if (now - this.#syncedAt >= syncMs || sample.latencyMs >= 3 * syncMs) this.sync(now)
  }

  /** Notes a response that says nothing about the size, but shows that the window is still in use. */
  keep(now: number): void {
    this.#isKept = true
    this.sizeAt(now)
  }

  sync(now: number): void {
    const { counts, windows } = this.#options
    const state = this.#state
    this.#syncedAt = now
    counts.atomically(() => {
      if (windows.usedBytes > 0 && windows.readInto(this.#key, recordBytes))
        for (let i = 0; i < names.length; i++) state[names[i]!] = record[i]!
      if (this.isSaturated) this.#saturatedAt = state.sampledAt
      if (now - state.sampledAt > forgottenAfterMs) Object.assign(state, initialWindow)
      const isInUse = this.#samples.length > 0 || this.#isKept
      this.#isKept = false
      const hasNews = isInUse || this.answeredAt > state.answeredAt
      state.answeredAt = this.answeredAt = Math.max(state.answeredAt, this.answeredAt)
      state.overtakenBefore = this.overtakenBefore = Math.max(state.overtakenBefore, this.overtakenBefore)
      if (!hasNews) return
      const { size } = state
      const isLimiting = this.#queue.isAwaited
      if (isInUse) state.sampledAt = now
      for (const sample of this.#samples.splice(0)) addSample(state, sample, isLimiting, now)
      for (let i = 0; i < names.length; i++) record[i] = state[names[i]!]
      windows.set(this.#key, recordBytes)
      if (state.size > size) this.#queue.wake()
    })
  }
}
