// A connection to an origin with HTTP/1.1: its socket, its one timer, and the exchange that uses it.

import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { OriginFailure } from '../../proxy/origin-messages.ts'
import { type Connector, failureOf, type Opened } from './origin-connector.ts'
import type { Line, OriginExchange } from './origin-exchange.ts'

export interface Pool {
  /** The connection can take another request. */
  released(connection: OriginConnection): void
  /** `wasStale`: it had been used before, and broke without a byte of the response. */
  removed(connection: OriginConnection, wasStale: boolean): void
  /** Called when the server closes an idle connection. */
  closedAfter(unusedMs: number): void
}

/** Node.js, Apache and workerd close an unused connection after five seconds. */
const unusedMs = 4000
const unusedMsMax = 600_000
/** How long before the server's idle timeout a connection is closed. */
const marginMs = 2000
const never = Number.POSITIVE_INFINITY
const ignore = (): void => {}

export class OriginConnection implements Line {
  readonly serverName: string
  isCurrent: Opened['isCurrent'] | undefined
  releasedAt = 0
  /** Whether the last response said how long the connection stays open. */
  hasKeepAlive = false
  readonly #pool: Pool
  /** Streams of the encrypted channel lack the methods of sockets. */
  #socket: (Duplex & Partial<Pick<Socket, 'ref' | 'unref'>>) | undefined
  #exchange: OriginExchange | undefined
  /** Ends the attempt to connect. A request that is over has no slot, so nothing else would limit such attempts. */
  #opening: AbortController | undefined = new AbortController()
  /** Whether the connection came from the pool and has received nothing since. */
  #mayBeStale = false
  #isClosed = false
  #dueAt = never
  /** Rescheduled only for an earlier deadline, so most requests do not touch it. */
  #timer: NodeJS.Timeout | undefined
  #timerAt = never

  constructor(pool: Pool, connector: Connector, serverName: string, first: OriginExchange) {
    this.serverName = serverName
    this.#pool = pool
    this.#exchange = first
    first.waitFor(this)
    const received = first.isUpgrade ? undefined : this.#received
    connector.open('http/1.1', serverName, received, this.#opening!.signal).then(
      opened => this.#opened(opened),
      (error: Error) => this.#fail(failureOf(error, false)),
    )
  }

  send(exchange: OriginExchange): void {
    this.#exchange = exchange
    this.#socket!.ref?.()
    exchange.start(this, this.#socket!)
  }

  expectWithin(ms: number): void {
    this.#dueAt = performance.now() + ms
    if (this.#dueAt < this.#timerAt) this.#setTimer(ms)
  }

  release(keepAliveS: number | undefined): void {
    const ms = keepAliveS === undefined ? unusedMs : Math.min(1000 * keepAliveS - marginMs, unusedMsMax)
    const socket = this.#socket!
    this.#exchange = undefined
    if (ms <= 0 || socket.readableLength > 0 || socket.writableLength > 0 || !socket.writable) {
      this.close()
      return
    }
    this.#mayBeStale = true
    socket.unref?.()
    this.expectWithin(ms)
    this.releasedAt = this.#dueAt - ms
    this.hasKeepAlive = keepAliveS !== undefined
    this.#pool.released(this)
  }

  detach(): void {
    this.#socket!.pause().off('data', this.#received).off('end', this.#ended).off('close', this.#broke)
    this.#socket = this.#exchange = undefined
    this.close()
  }

  close(what = 'the edge has closed the connection'): void {
    this.#mayBeStale = false
    this.#fail({ failure: this.#socket === undefined ? 'down' : 'broken', what })
  }

  #opened({ socket, isCurrent }: Opened): void {
    const exchange = this.#exchange
    this.#opening = undefined
    socket.on('error', ignore)
    if (exchange === undefined) {
      socket.destroy()
      return
    }
    this.#socket = socket
    this.isCurrent = isCurrent
    if (exchange.isUpgrade) socket.on('data', this.#received)
    socket.on('end', this.#ended).on('error', this.#broke).on('close', this.#broke).resume()
    if (!socket.readable || !socket.writable) this.#broke()
    else this.send(exchange)
  }

  readonly #received = (bytes: Buffer): void => {
    this.#mayBeStale = false
    if (this.#exchange !== undefined && this.#socket !== undefined) this.#exchange.received(bytes)
    else this.#fail({ failure: 'malformed', what: 'it sent a response without a request' })
  }

  readonly #ended = (): void => {
    this.#exchange?.ended()
    this.#broke()
  }

  readonly #broke = (error?: unknown): void =>
    this.#fail(
      error instanceof Error
        ? failureOf(error, true)
        : { failure: 'broken', what: 'it closed the connection' },
    )

  #fail(failure: OriginFailure): void {
    if (this.#isClosed) return
    const exchange = this.#exchange
    this.#isClosed = true
    this.#exchange = undefined
    clearTimeout(this.#timer)
    this.#opening?.abort('closed')
    this.#socket?.destroy()
    const wasDropped = this.#mayBeStale && failure.failure === 'broken'
    if (wasDropped) this.#pool.closedAfter(performance.now() - this.releasedAt)
    this.#pool.removed(this, wasDropped && exchange !== undefined)
    exchange?.fail(wasDropped ? { ...failure, isWorthRetry: true } : failure)
  }

  #setTimer(ms: number): void {
    clearTimeout(this.#timer)
    this.#timerAt = this.#dueAt
    this.#timer = setTimeout(this.#checkTime, Math.min(Math.ceil(ms), 0x7fffffff)).unref()
  }

  readonly #checkTime = (): void => {
    const leftMs = this.#dueAt - performance.now()
    this.#timerAt = never
    if (leftMs <= 0) this.#fail({ failure: 'silent', what: 'no response in time' })
    else if (leftMs !== never) this.#setTimer(leftMs)
  }
}
