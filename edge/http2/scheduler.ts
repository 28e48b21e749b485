// Decides which response of a connection sends next (RFC 9218 §10).
//
// The most urgent response goes first, and among equals the earliest. Browsers request a download as urgently as a
// page, so long responses get at most every second turn while others wait.

import { eventPriority, neutralPriority, type Priority } from './priority.ts'

/** Sent bytes after which a response is long. Few scripts or pictures of a page are larger. */
const longAfterBytes = 1024 * 1024
/** Announced size at which a response is long from its first byte. */
const longSizeBytes = 4 * 1024 * 1024
/** Bytes of other responses after which a waiting one is overdue. */
const overdueBytes = 1024 * 1024
/** One of this many turns is for overdue responses. Odd, so that long and short responses both give up turns. */
const overdueInterval = 9

/** The scheduler's record of one response. */
export interface Sender {
  readonly stream: number
  priority: Priority | undefined
  sizeBytes: number
  sentBytes: number
  /** Position among responses of equal urgency. */
  order: number
  /** Bytes that the connection had sent when the response began to wait for its next turn. */
  waitsSince: number
}

export const isLong = (sender: Sender): boolean =>
  sender.sentBytes >= longAfterBytes || sender.sizeBytes >= longSizeBytes

const urgencyOf = (sender: Sender): number => (sender.priority ?? neutralPriority).urgency

const precedes = (a: Sender, b: Sender): boolean => (urgencyOf(a) - urgencyOf(b) || a.order - b.order) < 0

export class Scheduler {
  #order = 0
  #turns = 0
  #sentBytes = 0

  get sentBytes(): number {
    return this.#sentBytes
  }

  createSender(stream: number, priority: Priority | undefined): Sender {
    return { stream, priority, sizeBytes: 0, sentBytes: 0, order: this.#order++, waitsSince: this.#sentBytes }
  }

  reprioritize(sender: Sender, priority: Priority): void {
    if (sender.priority === eventPriority) return
    // When Chromium moves a stream, it repeats the priority of the next one in its chain.
    if (priority.urgency !== urgencyOf(sender)) sender.order = this.#order++
    sender.priority = priority
  }

  /** Chooses among responses that have bytes to send and an open window. */
  next(ready: readonly Sender[]): Sender | undefined {
    let short: Sender | undefined
    let long: Sender | undefined
    let oldest = ready[0]
    if (oldest === undefined) return undefined
    for (const sender of ready) {
      if (sender.waitsSince < oldest.waitsSince) oldest = sender
      if (isLong(sender)) {
        if (long === undefined || sender.waitsSince < long.waitsSince) long = sender
      } else if (short === undefined || precedes(sender, short)) short = sender
    }
    if (this.#turns % overdueInterval === 0 && this.#sentBytes - oldest.waitsSince >= overdueBytes)
      return oldest
    if (short === undefined || long === undefined) return short ?? long
    const urgency = urgencyOf(short)
    const isShared = ready.some(sender => isLong(sender) && urgencyOf(sender) <= urgency)
    return isShared && this.#turns % 2 === 1 ? long : short
  }

  countTurn(sender: Sender, bytes: number): void {
    this.#turns++
    sender.sentBytes += bytes
    sender.waitsSince = this.#sentBytes += bytes
    if (sender.priority?.isIncremental) sender.order = this.#order++
  }
}
