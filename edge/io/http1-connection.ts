// A connection with HTTP/1: requests from the parser, responses from the handler, one at a time.
//
// A response that is ready at once is sent in the turn of the event loop that brought its request, together with all
// others of that turn. Unusual cases end the connection: a body that the handler did not read, a response of unknown
// length under HTTP/1.0, an invalid request. It is closed gradually (lingering-close.ts).

import { Fault } from '../../base/fault.ts'
import { ordinaryHeadBytesMax } from '../../base/limits/head-sizes.ts'
import type { Head, InvalidRequest } from '../http1/parse-head.ts'
import { Http1Parser, type ParserEvent } from '../http1/parser.ts'
import { noBody, noTrailers } from '../semantics/body.ts'
import { areValid } from '../semantics/header-validation.ts'
import type { Field, IngressResponse, Tunnel } from '../semantics/message.ts'
import { BodyQueue } from './body-queue.ts'
import type { Client, ServerContext } from './client-limits.ts'
import type { ClientSocket, Receiver } from './connections/client-socket.ts'
import { ConnectionTimeouts, counterOf, type Phase } from './connections/connection-timeouts.ts'
import { HeldBytes, noRoomForHead } from './connections/held-bytes.ts'
import { linger } from './connections/lingering-close.ts'
import { addToBatch, type BatchedConnection } from './connections/request-batch.ts'
import { partBytes, WriteBuffer } from './connections/write-buffer.ts'
import { clientLeft, Exchange, rejection } from './http-exchange.ts'
import { connectionFields, endsConnection, endText, hasNoContent, headText } from './http1-head.ts'
import { runTunnel } from './origin/websocket-client.ts'
import { ResponseWriter } from './response-writer.ts'

/** Bytes that are read ahead: the next part of a body, or pipelined requests. */
const aheadBytesMax = 64 * 1024

interface Request {
  readonly head: Head
  /** Undefined if the request has no body. */
  readonly body: BodyQueue | undefined
  readonly exchange: Exchange
  /** Set if the body turns out to be malformed. */
  invalid: InvalidRequest | undefined
}

export class Http1Connection implements Receiver, BatchedConnection {
  readonly #context: ServerContext
  readonly #socket: ClientSocket
  readonly #client: Client
  readonly #parser: Http1Parser
  readonly #buffer: WriteBuffer
  readonly #writer: ResponseWriter
  readonly #timeouts: ConnectionTimeouts
  #current: Request | undefined
  #held: HeldBytes | undefined
  /** Received bytes that wait for their batch. Any later event handles them first. */
  #batched: Buffer | undefined
  /** Whether the header of the current response is sent. */
  #isHeadSent = false
  #version: Head['version'] = '1.1'
  #aheadBytes = 0
  #bodyBytes = 0
  #requests = 0
  readonly #endsAt: number
  #state: 'open' | 'closing' | 'tunnel' = 'open'

  constructor(context: ServerContext, socket: ClientSocket, client: Client) {
    this.#context = context
    this.#socket = socket
    this.#client = client
    this.#parser = new Http1Parser(context.limits)
    this.#buffer = new WriteBuffer(socket)
    this.#writer = new ResponseWriter(context, socket, this.#client, this.#buffer)
    const now = context.clock.now()
    this.#timeouts = new ConnectionTimeouts(context.limits, now)
    this.#endsAt = now + context.limits.lifetimeMs
  }

  get hasHadRequest(): boolean {
    return this.#requests > 0
  }

  drain(): void {
    this.leaveBatch()
    if (this.#current === undefined && this.#state === 'open') void this.#close()
  }

  get idleSince(): number | undefined {
    const isIdle = this.#current === undefined && this.#batched === undefined && this.#state === 'open'
    return isIdle || this.#timeouts.isSlowUpload ? this.#timeouts.since : undefined
  }

  checkTimeouts(now: number): void {
    if (this.#state !== 'open') return
    this.#current?.exchange.checkTimeouts(now)
    const phase = this.#phase()
    if (phase === 'idle') {
      this.#parser.forgetHead()
      this.#held?.set(0)
    }
    this.#timeouts.enter(phase, now)
    const exceeded = this.#timeouts.exceeded(now, {
      awaitsBody: this.#current?.body?.isAwaited === true,
      receivedBytes: this.#bodyBytes,
      awaitsReader: this.#socket.isFull,
      sentBytes: this.#socket.sentBytes,
    })
    if (exceeded === undefined) return
    this.#context.meter.count(counterOf(exceeded))
    if (exceeded === 'idle') void this.#close()
    else if (exceeded === 'head' && this.#parser.hasBegun)
      void this.#reject(408, 'The request did not arrive completely.')
    else this.#socket.destroy()
  }

  #phase(): Phase {
    const current = this.#current
    if (current?.body?.hasEnded === false) return 'body'
    if (current !== undefined) return this.#socket.hasEnded ? 'closing' : 'response'
    return this.#requests > 0 && !this.#parser.hasBegun ? 'idle' : 'head'
  }

  received(bytes: Buffer): void {
    if (this.#batched !== undefined) {
      this.leaveBatch()
      // That request may have ended the connection, which then has another receiver.
      if (this.#socket.receiver !== this) return
    } else if (this.#current === undefined) {
      this.#batched = bytes
      addToBatch(this)
      return
    }
    this.#parse(bytes)
    this.flush()
  }

  answerBatched(): void {
    const bytes = this.#batched
    this.#batched = undefined
    if (bytes !== undefined && !this.#socket.isClosed) this.#parse(bytes)
  }

  flush(): void {
    this.#buffer.flush()
  }

  leaveBatch(): void {
    this.answerBatched()
    this.flush()
  }

  #parse(bytes: Buffer): void {
    const events = this.#parser.receive(bytes)
    if (this.#hasRoom()) {
      this.#handle(events)
      this.#nextRequests()
      return
    }
    this.#parser.takeRest()
    this.#parser.forgetHead()
    if (this.#current === undefined) void this.#reject(503, noRoomForHead)
    else this.#socket.destroy()
  }

  #hasRoom(): boolean {
    const bytes = this.#parser.heldBytes + this.#parser.lastHeadBytes
    if (this.#held === undefined && bytes <= ordinaryHeadBytesMax) return true
    return (this.#held ??= new HeldBytes(this.#context, this.#client, this.#socket.stream)).set(bytes)
  }

  /** A client that has ended its side may still read responses, but most have left. */
  ended(): void {
    if (this.#current === undefined) this.#socket.destroySoon()
    else if (this.#current.body?.hasEnded === false) this.#socket.destroy()
  }

  drained(): void {
    this.#writer.wake()
  }

  closed(): void {
    this.#current?.exchange.abandon()
    this.#current?.body?.fail(clientLeft())
    this.#writer.wake()
  }

  #limitReading(): void {
    // The parser limits an incomplete head itself.
    const isFarAhead = this.#parser.heldBytes > aheadBytesMax && this.#parser.isWaiting
    this.#socket.setReading(this.#aheadBytes <= aheadBytesMax && !isFarAhead)
  }

  #handle(events: readonly ParserEvent[]): void {
    for (const event of events) {
      if (event.kind === 'head') this.#begin(event.head)
      else if (event.kind === 'data') {
        this.#aheadBytes += event.bytes.length
        this.#bodyBytes += event.bytes.length
        this.#current?.body?.push(event.bytes)
      } else if (event.kind === 'ended') this.#current?.body?.end(event.trailers)
      else {
        this.#context.meter.count('http.malformed')
        this.#fail(event.error)
      }
    }
  }

  /** Goes on with pipelined requests, as long as their responses are ready at once. */
  #nextRequests(): void {
    while (this.#current === undefined && this.#state === 'open' && this.#parser.isWaiting) {
      if (this.#socket.isClosed) return
      this.#handle(this.#parser.next())
    }
    this.#limitReading()
  }

  #fail(error: InvalidRequest): void {
    const current = this.#current
    if (current === undefined) {
      void this.#reject(error.status, error.message)
      return
    }
    current.invalid = error
    current.body?.fail(new Fault('bytes/malformed', error.message))
  }

  #begin(head: Head): void {
    this.#requests++
    this.#isHeadSent = false
    this.#version = head.version
    const body = head.body === 0 ? undefined : this.#createBody(head.expectsContinue)
    const { method, target, version, fields } = head
    const exchange = new Exchange(this.#context, this.#client, {
      method,
      target,
      version,
      fields,
      interim: (status, more) => this.#sendInterimResponse(status, more),
      body: body?.stream ?? noBody,
      trailers: body === undefined ? noTrailers : () => body.trailers,
    })
    const current = { head, body, exchange, invalid: undefined }
    this.#current = current
    this.#timeouts.enter('response', exchange.begunAt)
    const { response } = exchange
    // The rest of a body may have arrived already, so it is parsed before the response is sent.
    if (body !== undefined) void this.#answer(current)
    else if (response instanceof Promise) void response.then(later => this.#sendLater(current, later))
    else if (!this.#sendNow(current, response)) void this.#answer(current)
  }

  #sendLater(request: Request, response: IngressResponse): void {
    if (this.#sendNow(request, response)) {
      this.#nextRequests()
      this.#buffer.flush()
    } else void this.#answer(request)
  }

  #createBody(expectsContinue: boolean): BodyQueue {
    const body: BodyQueue = new BodyQueue({
      requested: () => {
        if (expectsContinue && !body.hasEnded) this.#sendInterim('HTTP/1.1 100 Continue\r\n\r\n')
      },
      consumed: bytes => {
        this.#aheadBytes -= bytes
        this.#limitReading()
      },
    })
    return body
  }

  /** Drops early hints, which some clients of HTTP/1.1 take for the final response (RFC 8297 §3). */
  #sendInterimResponse(status: number, fields: readonly Field[]): void {
    const isAllowed = status > 101 && status < 200 && status !== 103 && this.#version === '1.1'
    if (isAllowed && areValid(fields)) this.#sendInterim(headText({ status, fields }, ''))
  }

  #sendInterim(text: string): void {
    if (this.#isHeadSent || this.#socket.isEnding || this.#socket.isClosed) return
    this.#buffer.add(text)
    this.#buffer.flush()
  }

  /** Returns false for a response that needs more than one write, and if the socket is full. */
  #sendNow(request: Request, response: IngressResponse): boolean {
    const { body, sizeBytes, tunnel } = response
    const isSmall = body instanceof Uint8Array && body.length === sizeBytes && body.length <= partBytes
    if (tunnel !== undefined || !(body === undefined || isSmall)) return false
    if (this.#socket.isFull || this.#socket.isClosed) return false
    const isLast = this.#isLast(request, response)
    const text = headText(response, connectionFields(request.head, false, isLast))
    const content = hasNoContent(request.head, response) ? undefined : (body as Uint8Array | undefined)
    this.#buffer.add(text, content)
    this.#end(request, isLast)
    return true
  }

  /** Never rejects. */
  async #answer(request: Request): Promise<void> {
    const { exchange, body, head } = request
    const { meter, log } = this.#context
    let isLast = true
    try {
      let response = await exchange.response
      if (request.invalid)
        response = exchange.refuse(
          rejection(request.invalid.status, 'Invalid request', request.invalid.message),
        )
      if (this.#socket.isClosed) return
      const { tunnel } = response
      if (tunnel !== undefined && response.status === 101)
        return await this.#runTunnel(response, incoming => exchange.counted(tunnel(incoming)))
      isLast = this.#isLast(request, response)
      const isComplete = await this.#send(request, response, isLast)
      // The unread rest of a body would be parsed as the next request.
      isLast ||= !isComplete || body?.hasEnded === false || request.invalid !== undefined
    } catch (error) {
      exchange.cut(error)
      const hasLeft = exchange.reason !== undefined
      meter.count(hasLeft ? 'http.left' : 'http.cut')
      if (!hasLeft) log.warn({ err: error, target: head.target }, 'a response was cut off')
      this.#socket.destroy()
    } finally {
      this.#end(request, isLast)
      this.#nextRequests()
      this.#buffer.flush()
    }
  }

  /** From here on the connection belongs to the tunnel. */
  #runTunnel(response: IngressResponse, tunnel: Tunnel): Promise<void> {
    this.#state = 'tunnel'
    const takeRest = () => this.#parser.takeRest()
    const head = headText(response, 'Connection: Upgrade\r\n')
    return runTunnel({ socket: this.#socket, writer: this.#writer, takeRest }, head, tunnel, this)
  }

  #end({ exchange }: Request, isLast: boolean): void {
    exchange.end()
    this.#current = undefined
    this.#aheadBytes = 0
    if (isLast || this.#context.isClosing || this.#socket.hasEnded) void this.#close()
  }

  #isLast({ head, body, invalid }: Request, response: IngressResponse): boolean {
    const { isClosing, limits, clock } = this.#context
    return (
      endsConnection(head, response) ||
      invalid !== undefined ||
      isClosing ||
      body?.hasEnded === false ||
      this.#requests >= limits.requestsPerConnectionMax ||
      clock.now() >= this.#endsAt
    )
  }

  /** Returns whether all was sent. Rejects with the error of the source of the body. */
  async #send(request: Request, response: IngressResponse, isLast: boolean): Promise<boolean> {
    const { head } = request
    const { body, sizeBytes } = response
    const isEmpty = hasNoContent(head, response)
    const isChunked = !isEmpty && sizeBytes === undefined && body !== undefined && head.version === '1.1'
    const text = headText(response, connectionFields(head, isChunked, isLast))
    if (isEmpty || body === undefined) return this.#write(text)
    if (!(body instanceof Uint8Array) || body.length !== sizeBytes)
      return this.#stream(request, response, { text, isChunked })
    let isComplete = await this.#write(text, body.subarray(0, partBytes))
    for (let at = partBytes; isComplete && at < body.length; at += partBytes)
      isComplete = await this.#write('', body.subarray(at, at + partBytes))
    return isComplete
  }

  async #stream(
    { head, exchange }: Request,
    response: IngressResponse,
    { text, isChunked }: { text: string; isChunked: boolean },
  ): Promise<boolean> {
    const chunks = exchange.chunks(response)
    // The first chunk of an event stream may take minutes, and the client needs the header before.
    let before = text
    const early = setImmediate(() => {
      this.#sendInterim(before)
      before = ''
    })
    try {
      for (let chunk = await chunks.next(); chunk !== undefined; chunk = await chunks.next()) {
        clearImmediate(early)
        if (!(chunk instanceof Uint8Array)) {
          // Their sizes are known, so the body is not chunked.
          if (before !== '' && !(await this.#write(before))) return false
          before = ''
          const write = (part: Uint8Array) => this.#write('', part)
          this.#socket.countSent(await this.#context.files.send(this.#socket, chunk, write))
          continue
        }
        const size = isChunked ? `${chunk.length.toString(16)}\r\n` : ''
        if (!(await this.#write(before + size, chunk))) return false
        before = isChunked ? '\r\n' : ''
      }
    } finally {
      clearImmediate(early)
    }
    return this.#write(isChunked ? before + endText(head, response.trailers) : before)
  }

  /** Resolves when the socket accepts more, with false if it is closed. */
  #write(text: string, bytes?: Uint8Array): boolean | Promise<boolean> {
    this.#isHeadSent ||= !this.#socket.isClosed
    return this.#writer.write(text, bytes)
  }

  async #reject(status: number, reason: string): Promise<void> {
    if (this.#state !== 'open') return
    this.#state = 'closing'
    const response = rejection(status, status === 503 ? 'Overloaded' : 'Invalid request', reason)
    await this.#write(headText(response, 'Connection: close\r\n'), response.body as Uint8Array)
    await this.#close()
  }

  async #close(): Promise<void> {
    this.#state = 'closing'
    const socket = this.#socket
    this.#buffer.flush()
    if (socket.isClosed || socket.isEnding) return
    await linger(socket, this.#context.clock, this.#context.limits.lingerMs)
  }
}
