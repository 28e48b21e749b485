// A connection to an origin with HTTP/1.1: its socket, its one timer, and the exchange that uses it.

import type { Socket } from 'node:net'
import { type Duplex, Readable } from 'node:stream'
import type { OriginFailure } from '../../proxy/origin-messages.ts'
import { briefIdleMs, type IdleTimeout } from './idle-timeout.ts'
import { type Connector, failureOf, type Opened, probeAfterMs } from './origin-connector.ts'
import type { Line, OriginExchange } from './origin-exchange.ts'

export interface Pool {
  readonly idleTimeout: IdleTimeout
  /** The TCP handshake is complete. */
  connected(connection: OriginConnection): void
  /** The connection is still idle after some seconds. */
  staysIdle(connection: OriginConnection): void
  /** The connection can take another request. */
  released(connection: OriginConnection): void
  /** `wasStale`: it had been used before, and ended without a byte of the response. */
  removed(connection: OriginConnection, wasStale: boolean): void
  /** Returns how long a connection may stay idle. `keepAliveS` is the timeout that its last response announced. */
  idleLimitMs(keepAliveS: number | undefined, ageMs: number, now: number): number
}

/** A request that ends without a byte after this time may have been sent on a connection that a NAT had forgotten. */
const unansweredMs = 10_000
const never = Number.POSITIVE_INFINITY
const ignore = (): void => {}

export class OriginConnection implements Line {
  readonly serverName: string
  isCurrent: Opened['isCurrent'] | undefined
  connectedAt = 0
  releasedAt = 0
  /** Duration of the TCP handshake. */
  roundTripMs = 0
  /** Whether the first request has received nothing yet. */
  isWaiting = true
  /** Duration of the handshakes, which is at least a round trip. */
  openingMs = 0
  /** Whether the last response said how long the connection stays open. */
  hasKeepAlive = false
  readonly #pool: Pool
  /** Streams of the encrypted channel lack the methods of sockets. */
  #socket: (Duplex & Partial<Pick<Socket, 'ref' | 'unref' | 'setKeepAlive'>>) | undefined
  #exchange: OriginExchange | undefined
  /** Ends the attempt to connect. A request that is over has no slot, so nothing else would limit such attempts. */
  #opening: AbortController | undefined = new AbortController()
  /** Whether the connection came from the pool and has received nothing since. */
  #mayBeStale = false
  #sentAt = 0
  /** Whether TCP keep-alive probes are frequent, which keeps the entry of a NAT and finds a dead connection. */
  #isProbing = false
  /** Receiver of all bytes after an upgrade. */
  #forward: ((bytes: Buffer) => unknown) | undefined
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
    const beganAt = performance.now()
    const connected = (): void => {
      this.connectedAt = performance.now()
      this.roundTripMs = this.connectedAt - beganAt
      pool.connected(this)
    }
    connector.open('http/1.1', serverName, this.#received, this.#opening!.signal, connected).then(
      opened => this.#opened(opened, performance.now() - beganAt),
      (error: Error) => this.#fail(failureOf(error, false)),
    )
  }

  send(exchange: OriginExchange): void {
    this.#exchange = exchange
    this.#sentAt = performance.now()
    // A response or a WebSocket should outlast a longer outage than an idle connection.
    if (this.#isProbing) this.#socket!.setKeepAlive?.(true, probeAfterMs)
    this.#isProbing = false
    this.#socket!.ref?.()
    exchange.start(this, this.#socket!)
  }

  expectWithin(ms: number): void {
    this.#dueAt = performance.now() + ms
    if (this.#dueAt < this.#timerAt) this.#setTimer(ms)
  }

  release(keepAliveS: number | undefined): void {
    const now = performance.now()
    const ms = this.#pool.idleLimitMs(keepAliveS, now - this.connectedAt, now)
    const socket = this.#socket!
    this.#exchange = undefined
    if (ms <= 0 || socket.readableLength > 0 || socket.writableLength > 0 || !socket.writable) {
      this.close()
      return
    }
    this.#mayBeStale = true
    socket.unref?.()
    this.releasedAt = now
    this.#dueAt = now + ms
    const checkMs = Math.min(ms, briefIdleMs)
    if (now + checkMs < this.#timerAt) this.#setTimer(checkMs)
    this.hasKeepAlive = keepAliveS !== undefined
    this.#pool.released(this)
  }

  detach(): Readable {
    const socket = this.#socket!.pause().off('end', this.#ended).off('close', this.#broke)
    const incoming = new Readable({ read: () => socket.resume() })
    socket.on('end', () => incoming.push(null)).on('close', () => socket.readableEnded || incoming.destroy())
    this.#socket = this.#exchange = undefined
    this.close()
    this.#forward = bytes => incoming.push(bytes) || socket.pause()
    return incoming
  }

  close(what = 'the edge has closed the connection'): void {
    this.#fail({ failure: this.#socket === undefined ? 'down' : 'broken', what }, false)
  }

  #opened({ socket, isCurrent }: Opened, openingMs: number): void {
    const exchange = this.#exchange
    this.#opening = undefined
    socket.on('error', ignore)
    if (exchange === undefined) {
      socket.destroy()
      return
    }
    this.#socket = socket
    this.isCurrent = isCurrent
    this.openingMs = openingMs
    socket.on('end', this.#ended).on('error', this.#broke).on('close', this.#broke).resume()
    if (!socket.readable || !socket.writable) this.#broke()
    else this.send(exchange)
  }

  readonly #received = (bytes: Buffer): void => {
    const exchange = this.#exchange
    if (this.#mayBeStale) {
      // Some servers send 408 before they close an idle connection.
      if (exchange === undefined) this.#noteClose()
      else this.#pool.idleTimeout.survived(this.#sentAt - this.releasedAt, this.#sentAt)
    }
    this.#mayBeStale = this.isWaiting = false
    if (this.#forward !== undefined) this.#forward(bytes)
    else if (exchange !== undefined && this.#socket !== undefined) exchange.received(bytes)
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

  #noteClose(): void {
    const now = performance.now()
    this.#pool.idleTimeout.closed(now - this.releasedAt, now)
  }

  #fail(failure: OriginFailure, isByOrigin = failure.failure === 'broken'): void {
    if (this.#isClosed) return
    const exchange = this.#exchange
    this.#isClosed = true
    this.isWaiting = false
    this.#exchange = undefined
    clearTimeout(this.#timer)
    this.#opening?.abort('closed')
    this.#socket?.destroy()
    const now = performance.now()
    const idleMs = this.#sentAt - this.releasedAt
    const wasDropped = this.#mayBeStale && isByOrigin
    const wasUnanswered = failure.failure === 'silent' || now - this.#sentAt >= unansweredMs
    const wasForgotten = this.#mayBeStale && wasUnanswered && idleMs > briefIdleMs
    const wasStale = exchange !== undefined && (wasDropped || wasForgotten)
    if (wasStale) this.#pool.idleTimeout.lost(idleMs, now)
    // A reset or failed probes may come long after a NAT has forgotten the connection.
    else if (wasDropped && this.#socket?.errored) this.#pool.idleTimeout.lost(now - this.releasedAt, now)
    else if (wasDropped) this.#noteClose()
    this.#pool.removed(this, wasStale)
    exchange?.fail(wasDropped ? { ...failure, isWorthRetry: true } : failure)
  }

  #setTimer(ms: number): void {
    clearTimeout(this.#timer)
    this.#timerAt = performance.now() + ms
    this.#timer = setTimeout(this.#checkTime, Math.min(Math.ceil(ms), 0x7fffffff)).unref()
  }

  readonly #checkTime = (): void => {
    const leftMs = this.#dueAt - performance.now()
    this.#timerAt = never
    // Switched on only here, because it takes system calls, and a busy connection needs no probes.
    if (this.#exchange === undefined && !this.#isProbing) {
      this.#isProbing = true
      this.#socket?.setKeepAlive?.(true, briefIdleMs)
      if (leftMs > 0) this.#pool.staysIdle(this)
    }
    if (leftMs <= 0) this.#fail({ failure: 'silent', what: 'no response in time' })
    else if (leftMs !== never) this.#setTimer(leftMs)
  }
}
