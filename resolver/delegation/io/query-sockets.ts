// The sockets of queries that wait for an answer: one for each query, over UDP or TCP.

import { connect } from 'node:net'
import { realClock } from '../../../base/io/clock.ts'
import { sendQuery } from '../../io/udp-query.ts'
import { createFramer, frame } from '../../wire/stream-frame.ts'

/** Times are those of `realClock`. */
export interface OpenQuery {
  readonly endsAt: number
  readonly overdueAt: number
  readonly signal: AbortSignal | undefined
  readonly isRepeated: boolean
  /** Returns whether the query ends with this packet, which is only valid during the call. */
  onPacket(bytes: Uint8Array): boolean
  onOverdue(): void
  /** Called when the query ends without a response. */
  onFailure(): void
}

interface Waiting {
  readonly query: OpenQuery
  isOverdue: boolean
  close(): void
}

/** Precise enough for answers that are overdue after 250 ms at the earliest. */
const checkedEveryMs = 25
const connectionsMax = 200

export class QuerySockets {
  readonly #waiting = new Set<Waiting>()
  /** One timer looks after all queries: one for each would take as long as building it. */
  #timer: NodeJS.Timeout | undefined
  #connections = 0

  overUdp(address: string, port: number, packet: Uint8Array, query: OpenQuery): void {
    const close = sendQuery(address, port, packet, datagram => {
      if (datagram === undefined) this.#fail(waiting)
      else if (query.onPacket(datagram)) this.#end(waiting)
    })
    const waiting = { query, isOverdue: false, close: close! }
    if (close === undefined) query.onFailure()
    else this.#add(waiting)
  }

  overTcp(address: string, port: number, packet: Uint8Array, query: OpenQuery): void {
    // Retries for dead domains must leave connections for answers that are too long for UDP.
    if (this.#connections >= (query.isRepeated ? connectionsMax / 2 : connectionsMax)) {
      query.onFailure()
      return
    }
    this.#connections++
    const socket = connect({ host: address, port, noDelay: true })
    const framer = createFramer()
    const close = (): void => {
      this.#connections--
      socket.destroy()
    }
    const waiting = { query, isOverdue: false, close }
    socket.on('error', () => {})
    socket.on('close', () => this.#fail(waiting))
    socket.on('data', (chunk: Buffer) => {
      framer.push(chunk)
      for (let bytes = framer.next(); bytes !== undefined && !socket.destroyed; bytes = framer.next())
        if (query.onPacket(bytes)) this.#end(waiting)
    })
    socket.write(frame(packet))
    this.#add(waiting)
  }

  failAll(): void {
    for (const waiting of this.#waiting) this.#fail(waiting)
  }

  #add(waiting: Waiting): void {
    this.#waiting.add(waiting)
    this.#timer ??= setInterval(() => this.#check(), checkedEveryMs)
  }

  #end(waiting: Waiting): boolean {
    const isOpen = this.#waiting.delete(waiting)
    if (isOpen) waiting.close()
    return isOpen
  }

  #fail(waiting: Waiting): void {
    if (this.#end(waiting)) waiting.query.onFailure()
  }

  #check(): void {
    const now = realClock.now()
    for (const waiting of this.#waiting) {
      if (waiting.query.endsAt <= now || waiting.query.signal?.aborted) this.#fail(waiting)
      else if (!waiting.isOverdue && waiting.query.overdueAt <= now) {
        waiting.isOverdue = true
        waiting.query.onOverdue()
      }
    }
    if (this.#waiting.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }
}
