// One request to an origin over HTTP/1.1, and its response.
//
// A response that is complete when its head is read becomes plain bytes. Any other gets a body that is read on demand,
// and the origin waits while much of it is unread.

import type { Duplex, Readable } from 'node:stream'
import { Fault } from '../../../base/fault.ts'
import type { ResponseHead } from '../../http1/parse-response-head.ts'
import type { RequestHead } from '../../http1/request-head.ts'
import { type ResponseEvents, ResponseParser } from '../../http1/response-parser.ts'
import {
  isRepeatable,
  type OriginFailure,
  type OriginRequest,
  type Outcome,
} from '../../proxy/origin-messages.ts'
import { noBody, noTrailers } from '../../semantics/body.ts'
import type { Cancellation, Watcher } from '../../semantics/cancellation.ts'
import { type Field, fieldValue } from '../../semantics/message.ts'
import { BodyQueue, type BodyQueueEvents } from '../body-queue.ts'
import { writeDirectly } from '../connections/direct-writing.ts'
import { failureOf } from './origin-connector.ts'
import { drained, tunnelOver } from './websocket-tunnel.ts'

export interface Timeouts {
  /** Timeout for the response header. */
  readonly headMs: number
  /** Longest pause within a body. */
  readonly idleMs: number
  /** Whether the server is known to keep an unused connection open for five seconds or more. */
  readonly keepsConnections?: boolean
  /** Whether the server is known to serve several connections at once. */
  readonly isConcurrent?: boolean
  /** The site that has this origin, or '' without a network. Its waiting requests end the idle connections. */
  readonly site?: string
}

/** What an exchange needs from its connection. */
export interface Line {
  /** Restarts the timeout of the exchange. */
  expectWithin(ms: number): void
  /** The exchange is over, and another one may follow. */
  release(keepAliveS: number | undefined): void
  /** The socket now belongs to the exchange, which reads from the returned stream. */
  detach(): Readable
  close(): void
}

/** Unread bytes at which backpressure starts. */
const unreadBytesMax = 256 * 1024
/** Memory overhead of a piece: its object, and the chunk's size line that it retains. */
const pieceBytes = 256
const never = Number.POSITIVE_INFINITY
const noBytes = new Uint8Array(0)
const hasEnded = Promise.resolve()

export class OriginExchange implements ResponseEvents, BodyQueueEvents, Watcher {
  readonly head: RequestHead
  readonly outcome: Promise<Outcome>
  isOver = false
  readonly #request: OriginRequest
  readonly #cancellation: Cancellation
  readonly #timeouts: Timeouts
  readonly #parser: ResponseParser
  #resolve!: (outcome: Outcome) => void
  #reject!: (reason: unknown) => void
  #line: Line | undefined
  #socket: Duplex | undefined
  /** `waiting`: the origin has all that the client has sent so far. */
  #upload: 'waiting' | 'sending' | 'sent' = 'sent'
  /** The content that arrived together with the head. */
  #first: Buffer[] | undefined
  #body: BodyQueue | undefined
  #onEnd: (() => void) | undefined
  #unreadBytes = 0
  #isPaused = false
  #connectingSince: number | undefined
  #connectMs: number | undefined
  /** A 101 that arrived before the body was sent. The new protocol starts after the body (RFC 9110 §7.8). */
  #earlySwitch: ResponseHead | undefined

  constructor(request: OriginRequest, head: RequestHead, cancellation: Cancellation, timeouts: Timeouts) {
    this.head = head
    this.outcome = new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
    })
    this.#request = request
    this.#cancellation = cancellation
    this.#timeouts = timeouts
    this.#parser = new ResponseParser(request.method, this)
    cancellation.watch(this)
  }

  get isRepeatable(): boolean {
    return isRepeatable(this.#request)
  }

  get isProbe(): boolean {
    return this.#request.isProbe === true
  }

  /** The line is still being opened, and is closed if the exchange ends first. Without one, none is chosen yet. */
  waitFor(line?: Line): void {
    this.#connectingSince ??= performance.now()
    this.#line = line
  }

  start(line: Line, socket: Duplex): void {
    const { body } = this.#request
    this.#line = line
    this.#socket = socket
    if (this.#connectingSince !== undefined) this.#connectMs = performance.now() - this.#connectingSince
    if (body !== undefined) {
      this.#sendWith(body, socket).catch((error: Error) => this.fail(failureOf(error, true)))
      return
    }
    this.#expectMore()
    writeDirectly(socket, this.head.text)
  }

  received(bytes: Buffer): void {
    const parser = this.#parser
    try {
      parser.receive(bytes)
    } catch (error) {
      this.fail({ failure: 'malformed', what: (error as Error).message })
    }
    const { head } = parser
    if (head === undefined || this.isOver) return
    if (head.status === 101) this.#switch(head)
    else {
      if (this.#body === undefined) this.#answer(head)
      if (parser.isComplete) this.#complete()
      else this.#regulate()
    }
  }

  /** Handles the end of the origin's data. */
  ended(): void {
    if (this.#earlySwitch !== undefined) return
    this.#parser.end()
    if (this.#parser.isComplete && !this.isOver) this.#complete()
  }

  /** Has no effect on what is complete already. */
  fail(failure: OriginFailure): void {
    if (this.isOver) return
    this.#end()
    this.#resolve(failure)
    this.#body?.fail(new Fault('net/unreachable', `The origin ended its response early: ${failure.what}.`))
    this.#line?.close()
  }

  interim(status: number, fields: readonly Field[]): void {
    this.#expectMore()
    this.#request.interim?.(status, fields)
  }

  data(bytes: Buffer): void {
    if (this.#body !== undefined) this.#enqueue(this.#body, bytes)
    else if (this.#first === undefined) this.#first = [bytes]
    else this.#first.push(bytes)
  }

  consumed(bytes: number): void {
    this.#unreadBytes -= bytes + pieceBytes
    if (!this.#isPaused || this.isOver || this.#unreadBytes > unreadBytesMax / 2) return
    this.#isPaused = false
    this.#expectMore()
    this.#socket!.resume()
  }

  abandoned(): void {
    this.fail({ failure: 'broken', what: 'the response is no longer needed' })
  }

  cancelled(reason: unknown): void {
    this.#reject(reason)
    this.abandoned()
  }

  /** The origin gets no time limit while it waits for the client. */
  #expectMore(): void {
    const { headMs, idleMs } = this.#timeouts
    if (this.isOver) return
    if (this.#body !== undefined) this.#line!.expectWithin(this.#isPaused ? never : idleMs)
    else this.#line!.expectWithin(this.#upload === 'waiting' ? never : headMs)
  }

  #enqueue(queue: BodyQueue, bytes: Buffer): void {
    this.#unreadBytes += bytes.length + pieceBytes
    queue.push(bytes)
  }

  #regulate(): void {
    if (this.#unreadBytes > unreadBytesMax) {
      this.#isPaused = true
      this.#socket!.pause()
    }
    this.#expectMore()
  }

  async #sendWith(body: AsyncIterable<Uint8Array>, socket: Duplex): Promise<void> {
    const { text, body: size } = this.head
    const enter = (upload: 'waiting' | 'sending' | 'sent'): void => {
      this.#upload = upload
      this.#expectMore()
      if (upload === 'sent' && this.#earlySwitch !== undefined && !this.isOver)
        this.#switch(this.#earlySwitch)
    }
    enter('waiting')
    // A body that has arrived already shares a packet with the head.
    socket.cork()
    setImmediate(() => socket.uncork())
    socket.write(text, 'latin1')
    let sentBytes = 0
    for await (const chunk of body) {
      if (this.isOver) return
      sentBytes += chunk.length
      if (size !== 'chunked' && sentBytes > size) break
      if (chunk.length === 0) continue
      socket.cork()
      if (size === 'chunked') socket.write(`${chunk.length.toString(16)}\r\n`, 'latin1')
      socket.write(chunk)
      if (size === 'chunked') socket.write('\r\n', 'latin1')
      socket.uncork()
      // The response may be quicker than the end of the body, which can come from another thread or in its own frame.
      if (sentBytes === size) enter('sent')
      if (sentBytes === size || !socket.writableNeedDrain) continue
      enter('sending')
      await drained(socket)
      if (this.isOver) return
      enter('waiting')
    }
    if (this.isOver) return
    if (size === 'chunked') socket.write('0\r\n\r\n', 'latin1')
    else if (sentBytes !== size) throw new Error('the body of the request does not have the announced length')
    enter('sent')
  }

  #answer({ status, fields }: ResponseHead): void {
    const first = this.#first
    const connectMs = this.#connectMs
    const bytes = first && (first.length === 1 ? first[0] : Buffer.concat(first))
    this.#first = undefined
    if (this.#parser.isComplete && this.#parser.trailers.length === 0) {
      const body = bytes === undefined ? noBody : new WholeBody(bytes)
      const whole = bytes ?? noBytes
      this.#resolve({ status, fields, body, whole, trailers: noTrailers, ended: hasEnded, connectMs })
      return
    }
    const queue = new BodyQueue(this)
    const ended = new Promise<void>(resolve => {
      this.#onEnd = resolve
    })
    this.#body = queue
    if (bytes !== undefined) this.#enqueue(queue, bytes)
    this.#resolve({
      status,
      fields,
      body: queue.stream,
      whole: undefined,
      trailers: () => queue.trailers,
      ended,
      connectMs,
    })
  }

  #switch(head: ResponseHead): void {
    const { status, fields } = head
    if (!isOffered(fieldValue(fields, 'upgrade'), this.#request.upgrade)) {
      this.fail({ failure: 'malformed', what: 'it switched to a protocol that was not requested' })
      return
    }
    const socket = this.#socket!
    if (this.#upload !== 'sent') {
      this.#earlySwitch = head
      socket.pause()
      return
    }
    const { rest } = this.#parser
    this.#end()
    const incoming = this.#line!.detach()
    if (rest.length > 0) incoming.push(rest)
    const ended = new Promise<void>(resolve => socket.once('close', () => resolve()))
    const tunnel = tunnelOver(socket, this.#timeouts.idleMs, incoming)
    this.#resolve({ status, fields, body: noBody, trailers: noTrailers, tunnel, ended })
  }

  #complete(): void {
    const parser = this.#parser
    this.#end()
    this.#body?.end(parser.trailers)
    if (this.head.persists && !this.isProbe && this.#upload === 'sent' && parser.leavesConnectionClean) {
      if (this.#isPaused) this.#socket!.resume()
      this.#line!.release(parser.head!.keepAliveS)
    } else this.#line!.close()
  }

  #end(): void {
    this.isOver = true
    this.#cancellation.unwatch(this)
    this.#onEnd?.()
  }
}

/** RFC 9110 §7.8. An origin that reads the offer loosely could otherwise switch to HTTP/2, past the site's rules. */
function isOffered(chosen: string | undefined, offered: string | undefined): boolean {
  if (chosen === undefined || offered === undefined) return false
  const namesIn = (list: string) => list.split(',').map(one => one.split('/')[0]!.trim().toLowerCase())
  const names = namesIn(offered)
  return namesIn(chosen).every(name => names.includes(name))
}

class WholeBody implements AsyncIterable<Uint8Array> {
  readonly #bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    yield this.#bytes
  }
}
