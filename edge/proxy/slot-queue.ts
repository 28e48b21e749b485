// Lets a limited number of requests run at a time in all threads together. The others wait, and clients take turns.
//
// A waiting request draws a ticket. Each thread publishes its next ticket, and takes a free slot only if that leaves
// one for every thread with an older ticket.

import type { SharedCounts } from '../../base/io/threads/joint-counts.ts'
import type { AcquireSlot, Slot, SlotScope } from './request-slots.ts'

interface SlotPool {
  free(): number
  /** May refuse a client who has many slots, although some are free. */
  acquire(client: string): boolean
  release(client: string): void
}

interface Waiter {
  readonly client: string
  readonly ticket: number
  readonly start: () => void
}

const noSlot: Slot = { becomeStream() {}, release() {} }

/** Slots that go to requests in the order of their arrival. */
export function queueSlots({ counts, scope }: SlotScope, max: number): AcquireSlot {
  const key = counts.keyOf('slots', scope)
  const pool: SlotPool = {
    free: () => max - counts.get(key),
    acquire: () => counts.get(key) < max && counts.add(key, 1),
    release: () => counts.add(key, -1),
  }
  const queue = new SlotQueue({ counts, scope: key }, pool)
  const slot = (): Slot => {
    let isCounted = true
    const release = (): void => {
      if (isCounted) queue.release('')
      isCounted = false
    }
    return { becomeStream: release, release }
  }
  return (request, isStream) => {
    if (isStream) return noSlot
    return queue.takeFree('') ? slot() : queue.wait('', request.signal).then(slot)
  }
}

export class SlotQueue {
  readonly #counts: SharedCounts
  readonly #ticketKey: number
  readonly #pool: SlotPool
  /** Waiters by client, in the order of the clients' turns. */
  readonly #waiting = new Map<string, Set<Waiter>>()
  #publishedTicket = 0
  #isServing = false

  constructor({ counts, scope }: SlotScope, pool: SlotPool) {
    this.#counts = counts
    this.#ticketKey = counts.keyOf('tickets', scope)
    this.#pool = pool
  }

  /** Takes a slot if one is free and nobody waits. */
  takeFree(client: string): boolean {
    const counts = this.#counts
    return counts.atomically(() => counts.get(this.#ticketKey) === 0 && this.#pool.acquire(client))
  }

  /** Resolves when the client has a slot. Rejects with the reason of the signal. */
  wait(client: string, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted()
      const stop = (): void => {
        this.#remove(waiter)
        reject(signal.reason)
      }
      const start = (): void => {
        signal.removeEventListener('abort', stop)
        resolve()
      }
      const waiter = { client, ticket: this.#counts.nextSerial(), start }
      signal.addEventListener('abort', stop, { once: true })
      this.#waiting.set(client, (this.#waiting.get(client) ?? new Set<Waiter>()).add(waiter))
      this.#publish()
      if (!this.#isServing) void this.#serve()
    })
  }

  release(client: string): void {
    const counts = this.#counts
    const isAwaited = counts.atomically(() => {
      this.#pool.release(client)
      return counts.get(this.#ticketKey) > 0
    })
    if (isAwaited) counts.signals.notify(this.#ticketKey)
  }

  async #serve(): Promise<void> {
    this.#isServing = true
    while (this.#waiting.size > 0) {
      const changed = this.#counts.signals.next(this.#ticketKey)
      const next = this.#counts.atomically(() => this.#takeForNext())
      if (next === undefined) await changed
      else {
        this.#remove(next)
        next.start()
      }
    }
    this.#isServing = false
  }

  #takeForNext(): Waiter | undefined {
    if (this.#pool.free() <= this.#counts.othersBelow(this.#ticketKey, this.#publishedTicket))
      return undefined
    for (const [client, [first]] of this.#waiting) if (this.#pool.acquire(client)) return first
    return undefined
  }

  #remove(waiter: Waiter): void {
    const waiters = this.#waiting.get(waiter.client)!
    waiters.delete(waiter)
    this.#waiting.delete(waiter.client)
    if (waiters.size > 0) this.#waiting.set(waiter.client, waiters)
    this.#publish()
  }

  #publish(): void {
    const [waiters = []] = this.#waiting.values()
    const [next] = waiters
    const ticket = next?.ticket ?? 0
    if (this.#counts.add(this.#ticketKey, ticket - this.#publishedTicket)) this.#publishedTicket = ticket
    this.#counts.signals.notify(this.#ticketKey)
  }
}
