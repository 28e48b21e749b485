// Lets a limited number of requests run at a time in all threads together. The others wait in order.
//
// A waiting request draws a ticket. Each thread publishes its oldest ticket, and takes a free slot only if that leaves
// one for every thread with an older ticket.

import type { SharedCounts } from '../../base/io/threads/joint-counts.ts'
import type { AcquireSlot, Slot, SlotScope } from './request-slots.ts'

interface Waiter {
  readonly ticket: number
  readonly start: () => void
}

const noSlot: Slot = { becomeStream() {}, release() {} }

export function queueSlots(scope: SlotScope, max: number): AcquireSlot {
  const queue = new SlotQueue(scope, max)
  return (request, isStream) => (isStream ? noSlot : (queue.takeFree() ?? queue.wait(request.signal)))
}

class SlotQueue {
  readonly #counts: SharedCounts
  readonly #usedKey: number
  readonly #ticketKey: number
  readonly #max: number
  readonly #waiting = new Set<Waiter>()
  #publishedTicket = 0
  #isServing = false

  constructor({ counts, scope }: SlotScope, max: number) {
    this.#counts = counts
    this.#usedKey = counts.keyOf('slots', scope)
    this.#ticketKey = counts.keyOf('tickets', scope)
    this.#max = max
  }

  takeFree(): Slot | undefined {
    return this.#waiting.size === 0 && this.#take(Number.POSITIVE_INFINITY) ? this.#slot() : undefined
  }

  wait(signal: AbortSignal): Promise<Slot> {
    return new Promise((resolve, reject) => {
      const stop = (): void => {
        this.#remove(waiter)
        reject(signal.reason)
      }
      const start = (): void => {
        signal.removeEventListener('abort', stop)
        resolve(this.#slot())
      }
      const waiter = { ticket: this.#counts.nextSerial(), start }
      signal.addEventListener('abort', stop, { once: true })
      this.#waiting.add(waiter)
      this.#publish()
      if (!this.#isServing) void this.#serve()
    })
  }

  async #serve(): Promise<void> {
    this.#isServing = true
    while (this.#waiting.size > 0) {
      const changed = this.#counts.signals.next(this.#usedKey)
      const [oldest] = this.#waiting
      if (this.#take(oldest!.ticket)) {
        this.#remove(oldest!)
        oldest!.start()
      } else await changed
    }
    this.#isServing = false
  }

  #take(ticket: number): boolean {
    const counts = this.#counts
    return counts.atomically(() => {
      const ahead = counts.othersBelow(this.#ticketKey, ticket)
      return counts.get(this.#usedKey) + ahead < this.#max && counts.add(this.#usedKey, 1)
    })
  }

  #slot(): Slot {
    const counts = this.#counts
    let isCounted = true
    const release = (): void => {
      if (!isCounted) return
      isCounted = false
      const isAwaited = counts.atomically(
        () => counts.add(this.#usedKey, -1) && counts.get(this.#ticketKey) > 0,
      )
      if (isAwaited) counts.signals.notify(this.#usedKey)
    }
    return { becomeStream: release, release }
  }

  #remove(waiter: Waiter): void {
    this.#waiting.delete(waiter)
    this.#publish()
    this.#counts.signals.notify(this.#usedKey)
  }

  #publish(): void {
    const [oldest] = this.#waiting
    const ticket = oldest?.ticket ?? 0
    if (this.#counts.add(this.#ticketKey, ticket - this.#publishedTicket)) this.#publishedTicket = ticket
  }
}
