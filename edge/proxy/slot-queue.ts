// Lets requests wait for the slots of a pool that all threads share. Clients take turns.
//
// A client draws a ticket when it begins to wait, and again whenever it takes or returns a slot. Each thread publishes
// its oldest ticket, and leaves a free slot to every thread with an older one.

import type { Clock } from '../../base/io/clock.ts'
import type { SharedCounts } from '../../base/io/threads/joint-counts.ts'
import type { Cancellation } from '../semantics/cancellation.ts'

/** Threads that use the same scope share its slots. */
export interface SlotScope {
  readonly counts: SharedCounts
  readonly scope: number
}

export interface QueueOptions extends SlotScope {
  readonly after: Clock['after']
}

/** Takes a slot, unless that would use one of the `reserved` free ones. Runs inside a transaction. */
export type TakeSlot = (reserved: number) => boolean

interface Waiter {
  readonly take: TakeSlot
  readonly start: () => void
}

interface Line {
  ticket: number
  readonly waiters: Set<Waiter>
}

/** Bounds the work for one free slot. A pool refuses only clients who have slots, and their turns come last. */
const triedClientsMax = 32

export class SlotQueue<Client = string> {
  readonly #counts: SharedCounts
  readonly #after: Clock['after']
  readonly #ticketKey: number
  /** In the order of the clients' turns. */
  readonly #lines = new Map<Client, Line>()
  #publishedTicket = 0
  #isServing = false

  constructor({ counts, scope, after }: QueueOptions) {
    this.#counts = counts
    this.#after = after
    this.#ticketKey = counts.keyOf('tickets', scope)
  }

  /** Whether a request waits in any thread. */
  get isAwaited(): boolean {
    return this.#counts.get(this.#ticketKey) > 0
  }

  /** Resolves to false after `limitMs` without a slot. Rejects with the reason of the cancellation. */
  wait(client: Client, take: TakeSlot, cancellation: Cancellation, limitMs: number): Promise<boolean> {
    if (cancellation.reason !== undefined) return Promise.reject(cancellation.reason)
    return new Promise((resolve, reject) => {
      const line = this.#lines.get(client) ?? { ticket: this.#counts.nextSerial(), waiters: new Set() }
      const leave = (): void => {
        cancelTimer()
        cancellation.unwatch(waiter)
        line.waiters.delete(waiter)
        if (line.waiters.size === 0) this.#lines.delete(client)
        this.#publish()
      }
      const end = (hasSlot: boolean): void => {
        leave()
        resolve(hasSlot)
      }
      const cancelled = (reason: unknown): void => {
        leave()
        reject(reason)
      }
      const waiter = { take, start: () => end(true), cancelled }
      const cancelTimer = this.#after(limitMs, () => end(false))
      cancellation.watch(waiter)
      line.waiters.add(waiter)
      this.#lines.set(client, line)
      this.#publish()
      if (!this.#isServing) void this.#serve()
    })
  }

  /** Call this when a client has returned a slot, or without a client when the pool has grown. */
  wake(client?: Client): void {
    if (!this.isAwaited) return
    if (client !== undefined) this.#moveBack(client)
    this.#publish()
  }

  async #serve(): Promise<void> {
    this.#isServing = true
    while (this.#lines.size > 0) {
      const changed = this.#counts.signals.next(this.#ticketKey)
      const next = this.#counts.atomically(() => this.#takeForNext())
      if (next === undefined) await changed
      else next.start()
    }
    this.#isServing = false
  }

  #takeForNext(): Waiter | undefined {
    let tried = 0
    for (const [client, { ticket, waiters }] of this.#lines) {
      const [first] = waiters
      if (first!.take(this.#counts.othersBelow(this.#ticketKey, ticket))) {
        this.#moveBack(client)
        return first
      }
      if (++tried === triedClientsMax) break
    }
    return undefined
  }

  #moveBack(client: Client): void {
    const line = this.#lines.get(client)
    if (line === undefined) return
    line.ticket = this.#counts.nextSerial()
    this.#lines.delete(client)
    this.#lines.set(client, line)
  }

  #publish(): void {
    const [next] = this.#lines.values()
    const ticket = next?.ticket ?? 0
    if (this.#counts.add(this.#ticketKey, ticket - this.#publishedTicket)) this.#publishedTicket = ticket
    this.#counts.signals.notify(this.#ticketKey)
  }
}
