// Learns how long an origin keeps an idle connection, which few servers announce.
//
// A request fails if the origin closes the connection while the request is on its way. Only repeatable requests may
// therefore try a longer pause than the origin is known to allow. Their responses raise the estimate, and each close by
// the origin corrects it.

/** Servers wait for a second or more (gunicorn: 2 s). The other half is for the round trip. */
const safeMs = 500
/** Some servers, such as gunicorn, look for idle connections only once a second. */
const jitterMs = 1000
/** Period for which an early close overrules later signs, because servers behind one address may differ. */
const distrustMs = 60_000

/** Node.js, Apache and workerd close an idle connection after five seconds, and no NAT is quicker. */
export const briefIdleMs = 4000
/** Long enough to see nginx close a connection, after 75 s. */
const firstIdleMs = 90_000
const idleMsMax = 600_000
/** How long before an announced timeout the edge closes a connection. */
const marginMs = 2000
/** Period for which connections are closed early after one was lost without notice. */
const lossMemoryMs = 3_600_000
/** A NAT may end a longer pause without notice. */
const seenMsMax = 30_000

export class IdleTimeout {
  /** Longest pause that the origin is known to allow. */
  #keptMs = 0
  #hasClosed = false
  #distrustedUntil = 0
  #loss: { readonly limitMs: number; readonly until: number } | undefined

  /** Returns how long the edge keeps an idle connection. `keepAliveS` is the timeout that the origin announced. */
  limitMs(keepAliveS: number | undefined, now: number): number {
    const ms =
      keepAliveS === undefined ? Math.max(firstIdleMs, 2 * this.#keptMs) : 1000 * keepAliveS - marginMs
    return Math.min(ms, this.#loss !== undefined && now < this.#loss.until ? this.#loss.limitMs : idleMsMax)
  }

  /** Notes a response on a connection that had been idle. */
  survived(idleMs: number, now: number): void {
    if (idleMs > this.#keptMs && now >= this.#distrustedUntil) this.#keptMs = idleMs
  }

  /** Notes a connection that is still open, as far as the edge can tell. */
  seenOpen(idleMs: number, now: number): void {
    if (this.#loss === undefined) this.survived(Math.min(idleMs, seenMsMax), now)
  }

  /** Notes that the origin closed an idle connection. */
  closed(idleMs: number, now: number): void {
    this.#hasClosed = true
    // Timers of servers fire a little early.
    if (idleMs < this.#keptMs - safeMs || idleMs < 1.8 * safeMs) this.#distrustedUntil = now + distrustMs
    if (idleMs < this.#keptMs || now >= this.#distrustedUntil) this.#keptMs = idleMs
  }

  /** Notes that a connection was found dead, so that the time of its end is unknown. */
  lost(idleMs: number, now: number): void {
    if (idleMs <= briefIdleMs) this.closed(idleMs, now)
    else {
      this.#hasClosed = true
      this.#keptMs = Math.min(this.#keptMs, idleMs / 2)
      this.#loss = { limitMs: Math.max(briefIdleMs, idleMs / 2), until: now + lossMemoryMs }
    }
  }

  /** Whether the origin is expected to close a connection before a request, which takes `travelMs`, arrives. */
  isDue(idleMs: number, travelMs: number): boolean {
    const leftMs = this.#keptMs - idleMs
    return this.#hasClosed && idleMs >= safeMs && leftMs >= 0 && leftMs < travelMs + safeMs
  }

  /** Whether a request that cannot be repeated may take a connection. */
  staysOpen(idleMs: number, travelMs: number, isAnnounced: boolean, now: number): boolean {
    if (idleMs < safeMs) return now >= this.#distrustedUntil || this.#keptMs >= 1.8 * safeMs
    if (idleMs + travelMs + jitterMs <= this.#keptMs) return true
    return isAnnounced && now >= this.#distrustedUntil && !this.isDue(idleMs, travelMs)
  }
}
