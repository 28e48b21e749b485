// The one connection that all queries to a forwarder share (RFC 7766 §6.2), over TCP, TLS or HTTPS.
//
// A query is repeated if its connection ends. If the connection only falls silent, as behind a router that has
// forgotten it, the query is also sent on a new one, and the first answer counts.

import type { Name } from '../../../resolver/wire/name.ts'
import { type Forwarder, overdueMs, type Reply, silence } from '../query-forwarders.ts'
import { connectionFailure } from './dial-forwarder.ts'

export interface Transport extends Pick<Forwarder, 'ask'> {
  /** Also ends the queries that are waiting. */
  close(): void
}

export interface Connection {
  readonly isUsable: boolean
  /** Rejects if the connection ends first, or the signal aborts. */
  ask(name: Name, type: number, signal: AbortSignal): Promise<Reply>
  /** Closes the connection when no query is waiting. */
  retire(): void
}

/** The server did not begin the query, as after GOAWAY (RFC 9113 §8.7). */
export class NotBegun extends Error {}

interface Opening {
  readonly ready: Promise<Connection>
  connection?: Connection
  replies: number
}

/** A server may end each connection after a few queries, so that a burst needs several. */
const attemptsMax = 10
const closed = 'was disconnected'

export class ForwarderConnection implements Transport {
  readonly #open: () => Promise<Connection>
  readonly #waiting = new Set<(reply: Reply) => void>()
  #current: Opening | undefined
  #isClosed = false

  constructor(open: () => Promise<Connection>) {
    this.#open = open
  }

  async ask(name: Name, type: number, limitMs: number, signal?: AbortSignal): Promise<Reply> {
    if (this.#isClosed || signal?.aborted) return closed
    const { promise, resolve } = Promise.withResolvers<Reply>()
    const ended = new AbortController()
    let attempts = 0
    let running = 0
    let isDoubled = false
    const send = async (): Promise<void> => {
      const used = this.#use()
      let watch: NodeJS.Timeout | undefined
      attempts++
      running++
      try {
        const connection = await used.ready
        ended.signal.throwIfAborted()
        watch = whenSilent(used, () => {
          if (isDoubled) return
          isDoubled = true
          this.#retire(used)
          void send()
        })
        resolve(await connection.ask(name, type, ended.signal))
        used.replies++
      } catch (error) {
        if (ended.signal.aborted || this.#isClosed) return
        const isLost = used.connection !== undefined && (used.replies > 0 || attempts === 1)
        if ((isLost || error instanceof NotBegun) && attempts < attemptsMax) void send()
        else if (running === 1) resolve(connectionFailure(error))
      } finally {
        running--
        clearInterval(watch)
      }
    }
    const timer = setTimeout(resolve, limitMs, silence)
    signal?.addEventListener('abort', () => resolve(silence))
    this.#waiting.add(resolve)
    void send()
    const reply = await promise
    clearTimeout(timer)
    this.#waiting.delete(resolve)
    if (running > 0) ended.abort()
    return reply
  }

  close(): void {
    this.#isClosed = true
    for (const resolve of this.#waiting) resolve(closed)
    if (this.#current !== undefined) this.#retire(this.#current)
  }

  #use(): Opening {
    if (this.#current?.connection?.isUsable === false) this.#retire(this.#current)
    if (this.#current !== undefined) return this.#current
    const opening: Opening = { ready: this.#open(), replies: 0 }
    opening.ready.then(
      connection => (opening.connection = connection),
      () => this.#retire(opening),
    )
    this.#current = opening
    return opening
  }

  #retire(opening: Opening): void {
    if (this.#current !== opening) return
    this.#current = undefined
    opening.ready.then(
      connection => connection.retire(),
      () => {},
    )
  }
}

/** Calls `action` after each period in which the connection has delivered no reply to any query. */
function whenSilent(opening: Opening, action: () => void): NodeJS.Timeout {
  let { replies } = opening
  return setInterval(() => {
    if (opening.replies === replies) action()
    replies = opening.replies
  }, overdueMs)
}
