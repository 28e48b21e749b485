// Finds out whether an origin has a free worker, which tells a blocked request from a slow page.
//
// The kernel completes a TCP handshake by itself. So the check ends a new connection without a request, and waits for
// the origin to close it, which takes a worker.

import { addAbortSignal } from 'node:stream'
import { reportFull, wasFull } from './full-origins.ts'
import type { OriginConnection } from './origin-connection.ts'
import type { Connector } from './origin-connector.ts'

const waitedMs = 200
/** Time for the check beyond its round trips, which allows for a lost packet. */
const closedMs = 500
/** The kernel repeats a lost SYN after this time. */
const lostSynMs = 1000
/** TLS 1.2, the close, and one to spare. */
const roundTrips = 4
const ignore = (): void => {}

export class AcceptCheck {
  readonly #connector: Connector
  readonly #id: string
  /** Start of the last check that passed. Connections are accepted in order, so earlier ones have a worker. */
  #passedAt = Number.NEGATIVE_INFINITY
  #isRunning = false

  constructor(connector: Connector, id: string) {
    this.#connector = connector
    this.#id = id
  }

  /** Checks the origin if the first request of a connection has to wait. With `isInDoubt`, the wait is enough. */
  watch(connection: OriginConnection, site: string, isInDoubt: () => boolean): void {
    const check = (): void => {
      if (!connection.isWaiting) return
      if (isInDoubt()) reportFull({ id: this.#id, site })
      else if (this.#isRunning) this.watch(connection, site, isInDoubt)
      else this.run(connection, site)
    }
    setTimeout(check, waitedMs + 2 * connection.roundTripMs).unref()
  }

  run(connection: OriginConnection, site?: string): void {
    const { serverName, connectedAt, roundTripMs, isWaiting } = connection
    const beganAt = performance.now()
    if (this.#isRunning || connectedAt < this.#passedAt || wasFull(this.#id, beganAt)) return
    this.#isRunning = true
    const attempt = new AbortController()
    const pass = (): void => void (attempt.signal.aborted || (this.#passedAt = beganAt))
    const judge = (): void => {
      if (attempt.signal.aborted) return
      attempt.abort()
      this.#isRunning = false
      // A queue that has moved on to the waiting request is not blocked.
      if (this.#passedAt < beganAt && connection.isWaiting === isWaiting) reportFull({ id: this.#id, site })
    }
    // A busy thread first reads what has arrived.
    const judgeAfter = (tripsMs: number) => setTimeout(() => setImmediate(judge), closedMs + tripsMs).unref()
    // A full backlog drops the handshake, and a busy thread has overestimated the round trip.
    const unconnected = judgeAfter(lostSynMs + (roundTrips + 1) * roundTripMs)
    const connected = (): void => {
      clearTimeout(unconnected)
      judgeAfter(roundTrips * Math.min(roundTripMs, performance.now() - beganAt))
    }
    // A refusal is an answer too.
    this.#connector.open('http/1.1', serverName, undefined, attempt.signal, connected).then(({ socket }) => {
      addAbortSignal(attempt.signal, socket)
        .on('error', ignore)
        .on('end', pass)
        .on('close', pass)
        .resume()
        .end()
    }, pass)
  }
}
