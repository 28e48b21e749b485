// Shares an origin among its clients (docs/design/origins.md).
//
// An origin serves its own queue in order, so whoever fills that queue makes everybody wait. The edge therefore keeps
// the queue itself. A client may always have a few unanswered requests, and more while the origin's window has room.
// Beyond that, each client has an *allowance* of one page's worth of requests, which returns when that page has loaded,
// or at the origin's pace if the page was slow.
// A limit that the owner has stated replaces these rules, and counts each request until its response has ended.
//
// A request is *held* if it stays unanswered although it cannot be in a queue. Such a long poll leaves the window.
// Clients with slow pages or short polls share a second window.

import type { Clock } from '../../base/io/clock.ts'
import type { SharedCounts } from '../../base/io/threads/joint-counts.ts'
import type { SharedFairShare } from '../../base/io/threads/joint-fair-share.ts'
import { cancellationOf } from '../semantics/cancellation.ts'
import type { OriginRequest, Outcome } from './origin-messages.ts'
import { OriginWindow, type WindowOptions } from './origin-window.ts'
import { clientOf, type Refusal, tooManyWaiting } from './site-slots.ts'
import { SlotQueue, type SlotScope } from './slot-queue.ts'
import { isUnqueued } from './window-rounds.ts'

export interface OriginSlotOptions extends WindowOptions, Clock {
  /** Returns how long this thread has had nothing to do, in total. */
  readonly threadIdleMs?: (() => number) | undefined
  /** The owner's limit. */
  readonly concurrency?: number | undefined
  /** Timeout for the head of a response. A request that waits this long would have failed at the origin too. */
  readonly headMs: number
  /** Without it, any number of requests may wait. With 'none', only the owner's limit holds requests back. */
  readonly waiting?: SharedFairShare | 'none'
}

/** Longest latency that the edge's own load may explain. */
const ownDelayMsMax = 100
/** A browser sends this many requests at once over HTTP/1.1. */
const browserRequests = 6
/** A client with this many open requests is guaranteed only one slot. */
const greedyFrom = 32
/** One page's worth: a browser opens at most this many streams on its connection of HTTP/2. */
const allowance = 100
/** A client whose page took this long gets its allowance back only while it pauses, in steps of this length. */
const slowPageMs = 1000
/** The origin may still work on an aborted request, so each adds to its client's backlog for a while. */
const abort = { weight: 4, countsMs: 3000 }
/** Longer than the pages of an overloaded small site take, and shorter than a long poll. */
const heldAfterMs = 10_000
/** A client is slow for a while after a response that took this long. */
const slow = { fromMs: 3000, countsMs: 20_000 }
const silenceMsMax = 30_000
/** A client's waiting requests are alike if each shape has this many on average. */
const alikeFrom = 8

/** The counts of a client or a shape. Each has the key of its owner plus one of these numbers. */
const count = {
  unanswered: 0,
  backlog: 1,
  held: 2,
  shapes: 3,
  slow: 4,
  modestWaiting: 5,
  spent: 6,
  refilling: 7,
} as const
/** Distance between the key of a client and that of its second lane, for requests that pass its backlog. */
const lanesApart = 8

/** Returns the path without what differs between the requests of one kind: numbers, ids and values of the query. */
const shapeOf = (path: string): string =>
  path
    .slice(0, 200)
    .replace(/=[^&]*/g, '')
    .replace(/[^/?&]+/g, part => (/\d/.test(part) ? '*' : part))

const backlogKeyOf = ({ counts, scope }: SlotScope, path: string): number => counts.keyOf(path, scope + 1)

/** Whether a request for this path waits behind many others of its client. Nobody else should wait for that one. */
export function isInBacklog(scope: SlotScope, path: string): boolean {
  return scope.counts.get(backlogKeyOf(scope, path)) > 0
}

/** The slot of one request at the origin. */
export class OriginSlot {
  /** Key of the client's counts. */
  lane: number
  /** Unanswered requests in its window when this one got its slot, including it. */
  load = 0
  readonly arrivedAt: number
  sentAt = 0
  /** The thread's idle time when the request of a busy client was sent. */
  idleMsBefore: number | undefined
  /** Last time at which the request may have been in the origin's queue. */
  queuedAt = 0
  /** Whether the request passes the client's backlog, and counts as that of a second client. */
  isAside = false
  /** Whether the client had more unanswered requests than a browser. */
  isOfBusyClient = false
  /** Whether the client had no more open requests than a browser when this one arrived. */
  isModest: boolean | undefined = undefined
  /** Whether it counts in the window of slow clients. */
  isOfSlowClient = false
  /** Whether it skips the window on its client's allowance. */
  isOfAllowance = false
  isCounted = false
  isHeld = false
  /** Whether the origin should finish the request even if the client leaves, so that its cost is known. */
  isWatched = false
  /** Whether the origin holds several requests of the same shape. */
  isLikelyPoll = false
  readonly path: string

  constructor(lane: number, path: string, arrivedAt: number) {
    this.lane = lane
    this.arrivedAt = arrivedAt
    this.path = path
  }
}

export class OriginSlots {
  readonly #options: OriginSlotOptions
  readonly #counts: SharedCounts
  /** Key of the counts of the whole origin. */
  readonly #all: number
  readonly #allHeld: number
  readonly #queue: SlotQueue<number>
  readonly #window: OriginWindow
  /** Short polls would inflate the other window, and starve in it beside a scraper. */
  readonly #slowWindow: OriginWindow
  /** Load after the latest request on an allowance, and so that of its whole burst. */
  #burstLoad = 0
  #lastClient = ''
  #lastLane: number

  constructor(options: OriginSlotOptions) {
    const { counts } = options
    this.#options = options
    this.#counts = counts
    this.#all = counts.keyOf('origin', options.scope)
    this.#allHeld = this.#all + count.held
    this.#queue = new SlotQueue({ ...options, scope: this.#all })
    this.#window = new OriginWindow(options, this.#queue)
    this.#slowWindow = new OriginWindow({ ...options, scope: this.#all }, this.#queue)
    this.#lastLane = counts.keyOf('', this.#all)
  }

  /** Needs a transaction. Rejects with the reason of the request's signal. */
  acquire(request: OriginRequest, now: number): OriginSlot | Refusal | Promise<OriginSlot | Refusal> {
    if (request.client !== this.#lastClient) {
      this.#lastClient = request.client
      this.#lastLane = this.#counts.keyOf(clientOf(request.client), this.#all)
    }
    const slot = new OriginSlot(this.#lastLane, request.path, now)
    const reserved = this.#queue.isAwaited ? Infinity : 0
    if (this.#take(slot, reserved, now) || this.#takeAllowance(slot)) return slot
    // The pages of an office must not wait behind its long polls.
    if (this.#isUnlikeBacklog(slot)) {
      slot.lane += lanesApart
      slot.isAside = true
      if (this.#take(slot, reserved, now)) return slot
    }
    const { waiting, concurrency } = this.#options
    if (waiting === undefined) return this.#wait(request, slot)
    const client = clientOf(request.client)
    if (waiting !== 'none' && waiting.acquire(client))
      return this.#wait(request, slot).finally(() => waiting.release(client))
    if (concurrency !== undefined || (waiting !== 'none' && this.#windowOf(slot).isSaturated))
      return tooManyWaiting
    this.#pass(slot)
    return slot
  }

  headArrived(slot: OriginSlot, outcome: Outcome, now: number): void {
    const isAnswered = !('failure' in outcome)
    const isAdaptive = this.#options.concurrency === undefined
    const isPage = slot.load > 0 && !slot.isHeld
    // While an origin hangs, pages look like long polls. Their late responses show that it is working off a queue.
    if (isAnswered && (isPage || this.#window.wasSaturated(now))) this.#window.noteResponse(slot.sentAt, now)
    if (isAnswered && isPage) this.#measure(slot, outcome.connectMs ?? 0, now)
    if (isAdaptive) this.release(slot)
    else if (slot.isHeld) this.#hold(slot, -1)
  }

  release(slot: OriginSlot): void {
    if (slot.isHeld) this.#hold(slot, -1)
    if (slot.isCounted) this.#count(slot, -1)
  }

  /** Notes that the client has left before the response. */
  noteAbort(slot: OriginSlot): void {
    const expired = (): void => this.#restoreAllowance(slot)
    this.#addFor(abort.countsMs, slot.lane + count.backlog, abort.weight, expired)
  }

  /** Call this regularly until the head of the response arrives, or the request is held. */
  age(slot: OriginSlot, now: number): void {
    if (now - slot.sentAt < heldAfterMs / 4) return
    const window = this.#window
    window.sizeAt(now)
    this.#slowWindow.sizeAt(now)
    const { sentAt } = slot
    // Slow pages may have a queue of their own, which files overtake, as with nginx before PHP-FPM.
    const movedAt = Math.max(window.queueMovedAt(sentAt), this.#slowWindow.queueMovedAt(sentAt))
    slot.queuedAt = Math.max(slot.queuedAt, sentAt, movedAt)
    // A slow origin that other edges use too is silent for longer.
    const latencyMs = Math.max(window.latencyMs, this.#slowWindow.recentLatencyMs(now))
    const silenceMs = movedAt === 0 ? 0 : Math.min(silenceMsMax, 3 * latencyMs)
    if (now - slot.queuedAt < Math.max(heldAfterMs, silenceMs)) return
    this.#hold(slot, 1)
    if (slot.isCounted && this.#options.concurrency === undefined) this.#count(slot, -1)
    else this.#queue.wake()
  }

  /** Whether the origin holds several requests that look like this one. */
  looksLikePoll({ path }: OriginSlot): boolean {
    const counts = this.#counts
    if (counts.get(this.#allHeld) < browserRequests) return false
    return counts.get(this.#shapeKey(path, this.#all) + count.held) >= browserRequests
  }

  #take(slot: OriginSlot, reserved: number, now: number): boolean {
    const { concurrency } = this.#options
    slot.isLikelyPoll = this.looksLikePoll(slot)
    if (concurrency === undefined && slot.isLikelyPoll) return true
    const backlog = this.#counts.get(slot.lane + count.backlog)
    const unanswered = this.#counts.get(slot.lane)
    slot.isModest ??= backlog + unanswered < browserRequests
    slot.isOfSlowClient =
      concurrency === undefined && backlog + unanswered > 1 && this.#counts.get(slot.lane + count.slow) > 0
    const load = this.#counts.get(this.#loadKey(slot))
    const hasRoom =
      concurrency === undefined
        ? this.#hasRoom(slot, unanswered, backlog, load + reserved, now)
        : this.#isBelowLimit(slot, concurrency - load, reserved)
    if (!hasRoom) return false
    slot.isWatched = backlog > 0 || concurrency !== undefined
    // The client's allowance may still be queued, although it counts in the other window.
    slot.load = Math.max(load, unanswered) + 1
    this.#count(slot, 1)
    return true
  }

  #takeAllowance(slot: OriginSlot): boolean {
    const key = slot.lane + count.spent
    if (this.#options.concurrency !== undefined || this.#counts.get(key) >= allowance) return false
    if (!this.#counts.addUnowned(key, 1)) return false
    slot.isOfAllowance = slot.isWatched = true
    this.#pass(slot)
    this.#burstLoad = slot.load
    return true
  }

  /** A scraper never finishes its page. One request may stay open, such as a long poll. */
  #restoreAllowance(slot: OriginSlot, amount = allowance, isNow = true): void {
    const counts = this.#counts
    const { lane } = slot
    counts.atomically(() => {
      if (this.#openOf(slot) > 1 || counts.get(lane + count.refilling) > 0) return
      if (isNow) counts.addUnowned(lane + count.spent, -amount)
      if (counts.get(lane + count.spent) > 0)
        this.#addFor(slowPageMs, lane + count.refilling, 1, () => this.#restoreAllowance(slot, amount))
    })
  }

  #pass(slot: OriginSlot): void {
    slot.load = this.#counts.get(this.#loadKey(slot)) + 1
    this.#count(slot, 1)
  }

  /** A busy client leaves the last slot free, so that a visitor's quick page need not wait for its slow ones. */
  #isBelowLimit({ lane, isModest }: OriginSlot, free: number, reserved: number): boolean {
    const counts = this.#counts
    if (free - reserved > 1) return true
    if (!isModest) return free > reserved && counts.get(lane) === 0
    if (free > reserved) return true
    if (this.#options.concurrency === 1 || reserved === Infinity) return false
    // A thread in which only busy clients wait would never use its turn for that slot.
    return free > counts.othersBelow(this.#all + count.modestWaiting, Infinity)
  }

  #hasRoom(slot: OriginSlot, unanswered: number, backlog: number, load: number, now: number): boolean {
    const { lane, isAside } = slot
    const window = this.#windowOf(slot)
    slot.isOfBusyClient = unanswered >= browserRequests
    if (unanswered === 0 && !(isAside && window.isSaturated)) return true
    const isGreedy = isAside || unanswered + backlog >= greedyFrom
    if (!isGreedy && unanswered === 1) return true
    const size = window.sizeAt(now)
    if (load < size) return true
    const assured = isGreedy ? 0 : Math.min(browserRequests, window.isSaturated ? size : Infinity)
    // Long polls without a common shape multiply their number at each step.
    return unanswered < assured + browserRequests * this.#counts.get(lane + count.held)
  }

  async #wait(request: OriginRequest, slot: OriginSlot): Promise<OriginSlot | Refusal> {
    const counts = this.#counts
    const { headMs } = this.#options
    const { lane, path } = slot
    const shape = this.#shapeKey(path, lane)
    const marked = counts.get(lane + count.backlog) >= greedyFrom ? backlogKeyOf(this.#options, path) : 0
    const addToBacklog = (amount: number): void =>
      counts.atomically(() => {
        counts.add(lane + count.backlog, amount)
        counts.add(shape, amount, lane + count.shapes)
        if (slot.isModest) counts.add(this.#all + count.modestWaiting, amount)
        if (marked !== 0) counts.add(marked, amount)
      })
    addToBacklog(1)
    let isTaken = false
    const take = (reserved: number): boolean => {
      isTaken = this.#take(slot, reserved, this.#options.now())
      if (isTaken) addToBacklog(-1)
      return isTaken
    }
    try {
      return (await this.#queue.wait(lane, take, cancellationOf(request), headMs))
        ? slot
        : `the request has waited ${Math.round(headMs / 1000)} s for its turn at the origin`
    } catch (reason) {
      this.noteAbort(slot)
      throw reason
    } finally {
      if (!isTaken) addToBacklog(-1)
    }
  }

  #openOf({ lane }: OriginSlot): number {
    return this.#counts.get(lane + count.unanswered) + this.#counts.get(lane + count.backlog)
  }

  #isUnlikeBacklog({ lane, path }: OriginSlot): boolean {
    const counts = this.#counts
    if (this.#options.concurrency !== undefined || this.#window.isSaturated) return false
    const shapes = counts.get(lane + count.shapes)
    if (shapes === 0 || counts.get(lane + count.backlog) < alikeFrom * shapes) return false
    return counts.get(this.#shapeKey(path, lane)) === 0
  }

  #measure(slot: OriginSlot, connectMs: number, now: number): void {
    const { sentAt, load, lane, isWatched } = slot
    const latencyMs = this.#latencyOf(slot, now - connectMs)
    const isSlow = latencyMs >= slow.fromMs
    if (isSlow) this.#slowWindow.noteResponse(sentAt, now)
    if (this.#options.concurrency !== undefined) return
    const window = this.#windowOf(slot)
    const { baseMs } = window
    if (slot.isOfAllowance) {
      this.#window.keep(now)
      this.#slowWindow.keep(now)
      // A request that found no queue is free, so a page may have any number of pictures.
      if (latencyMs < slowPageMs && isUnqueued(latencyMs, baseMs))
        this.#counts.addUnowned(lane + count.spent, -1)
      return
    }
    // A page that was only slow because of a queue stays in its window.
    const isUnlikeOthers = isSlow && !slot.isOfSlowClient && baseMs > 0 && latencyMs > 3 * window.latencyMs
    const isSlowItself = isUnlikeOthers || (isSlow && (slot.isOfSlowClient || baseMs >= slow.fromMs))
    if (isSlowItself) this.#addFor(slow.countsMs, lane + count.slow, 1)
    if (!isWatched && !slot.isOfBusyClient && this.#counts.get(lane + count.spent) === 0) {
      if (!this.#queue.isAwaited) return
      // The files of other clients would hide the queue of a busy client's pages.
      if (latencyMs < (baseMs || slow.fromMs) / 3 && this.#counts.get(lane + count.backlog) === 0) return
    }
    const sample = { sentAt, latencyMs, load, wasAssured: !isWatched }
    if (!isUnlikeOthers) window.add(sample, now)
    if (!slot.isOfSlowClient && (isSlowItself || (isSlow && baseMs === 0))) this.#slowWindow.add(sample, now)
  }

  #windowOf({ isOfSlowClient }: OriginSlot): OriginWindow {
    return isOfSlowClient ? this.#slowWindow : this.#window
  }

  #loadKey({ isOfSlowClient }: OriginSlot): number {
    return isOfSlowClient ? this.#all + count.slow : this.#all
  }

  #addFor(ms: number, key: number, amount: number, expired?: () => void): void {
    if (!this.#counts.add(key, amount)) return
    this.#options.after(ms, () => {
      this.#counts.add(key, -amount)
      expired?.()
    })
  }

  /** A saturated thread reads responses late. That is no queue of the origin, and holding requests back adds work. */
  #latencyOf({ sentAt, idleMsBefore }: OriginSlot, now: number): number {
    const elapsedMs = now - sentAt
    if (idleMsBefore === undefined || elapsedMs > ownDelayMsMax) return elapsedMs
    const idleMs = this.#options.threadIdleMs!() - idleMsBefore
    return idleMs < elapsedMs / 2 ? Math.max(idleMs, 1) : elapsedMs
  }

  #shapeKey(path: string, owner: number): number {
    return this.#counts.keyOf(shapeOf(path), owner)
  }

  #count(slot: OriginSlot, amount: 1 | -1): void {
    slot.isCounted = amount > 0
    this.#counts.add(this.#loadKey(slot), amount)
    this.#counts.add(slot.lane, amount)
    if (amount > 0) return
    this.#queue.wake(slot.lane)
    // While an origin hangs, a scraper's requests are held too.
    if (slot.isHeld || this.#counts.get(slot.lane + count.spent) === 0) return
    const now = this.#options.now()
    // The origin's pace is its load divided by its latency (Little's law).
    const load = Math.max(slot.load, slot.isOfAllowance ? this.#burstLoad : 0)
    const served = (load * slowPageMs) / Math.max(1, now - slot.sentAt)
    if (now - slot.arrivedAt < slowPageMs) this.#restoreAllowance(slot)
    else this.#restoreAllowance(slot, Math.ceil(served), false)
  }

  #hold(slot: OriginSlot, amount: 1 | -1): void {
    slot.isHeld = amount > 0
    const owners = [this.#all, slot.lane, this.#shapeKey(slot.path, this.#all)]
    const add = (): void => {
      for (const owner of owners) this.#counts.add(owner + count.held, amount)
    }
    // One event may end all polls. They count until their successors can be held.
    if (slot.isHeld) add()
    else this.#options.after(heldAfterMs, add)
  }
}
