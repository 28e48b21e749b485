// A connection with HTTP/2: frames from the session, responses from the handler.
//
// Frames of one turn of the event loop are sent in one write. Each response requests its next chunk only when the
// last one has left the send queue, so a slow client costs one chunk per response.

import type { Socket } from 'node:net'
import { Fault } from '../../base/fault.ts'
import type { FileRun } from '../../base/file-part.ts'
import { ordinaryHeadBytesMax } from '../../base/limits/head-sizes.ts'
import { codes } from '../http2/frames.ts'
import {
  defaultPriority,
  eventPriority,
  neutralPriority,
  type Priority,
  parsePriority,
  priorityOfType,
} from '../http2/priority.ts'
import { Scheduler, type Sender } from '../http2/scheduler.ts'
import { Session } from '../http2/session.ts'
import type { SessionEvent } from '../http2/session-interface.ts'
import { StreamTable } from '../http2/stream-table.ts'
import { isGrpc } from '../proxy/origin-messages.ts'
import { noBody, noTrailers } from '../semantics/body.ts'
import { areValid } from '../semantics/header-validation.ts'
import { type Field, fieldValue, type IngressResponse } from '../semantics/message.ts'
import { BodyQueue } from './body-queue.ts'
import type { Client, ServerContext } from './client-limits.ts'
import type { HttpConnection } from './connections/client-socket.ts'
import { ConnectionTimeouts } from './connections/connection-timeouts.ts'
import { HeldBytes, noRoomForHead } from './connections/held-bytes.ts'
import { lingerBytesMax } from './connections/lingering-close.ts'
import { SendQueue } from './connections/send-queue.ts'
import { StreamTimeouts } from './connections/stream-timeouts.ts'
import { UnreadUploads } from './connections/unread-uploads.ts'
import { partBytes } from './connections/write-buffer.ts'
import { readFiles } from './file-reader.ts'
import { clientLeft, Exchange, rejection } from './http-exchange.ts'

/** The windows for uploads. With a round trip of 100 ms, a stream begins at 20 Mbit/s, and may grow to 640. */
const streamWindowBytes = 256 * 1024
const windowBytes = 8 * 1024 * 1024
/** A browser that leaves a page resets up to a hundred streams at once. */
const flood = { burst: 2000, perS: 200 }
/** Unsent bytes at which the client counts as not reading, so that the server stops reading too. */
const unsentBytesMax = 1024 * 1024
/** Received bytes that force a write, because only a write shows whether the client reads. */
const unansweredBytesMax = 4096

interface Request {
  readonly exchange: Exchange
  /** Undefined if the request has no body. */
  readonly body: BodyQueue | undefined
  /** Size of its head, if that counts against the limit on memory. */
  readonly heldBytes: number
  /** The client of a gRPC stream may be silent for as long as the origin allows. */
  readonly mayPause: boolean
  isHeadSent: boolean
  receivedBytes: number
  readonly sender: Sender
}

const awaitsBody = ({ body, mayPause }: Request): boolean => body?.isAwaited === true && !mayPause

export class Http2Connection implements HttpConnection {
  readonly #context: ServerContext
  readonly #socket: Socket
  readonly #client: Client
  readonly #session: Session
  readonly #timeouts: ConnectionTimeouts
  readonly #requests = new StreamTable<Request>()
  readonly #scheduler = new Scheduler()
  readonly #queue: SendQueue
  #streamTimeouts: StreamTimeouts | undefined
  #held: HeldBytes | undefined
  #unread: UnreadUploads | undefined
  #requestCount = 0
  #bodyBytes = 0
  #unansweredBytes = 0
  readonly #endsAt: number
  #isFlushing = false
  #isDraining = false
  #wasSlow = false
  #hasPriorities = false

  constructor(context: ServerContext, socket: Socket, client: Client) {
    const { limits, clock } = context
    this.#context = context
    this.#socket = socket
    this.#client = client
    const { streamsMax, headBytesMax, fieldsMax, cookielessHost } = limits
    const now = clock.now()
    this.#endsAt = now + limits.lifetimeMs
    const bounds = { streamsMax, headBytesMax, fieldsMax, cookielessHost, streamWindowBytes, windowBytes }
    this.#session = new Session({ ...bounds, discardedBytesMax: lingerBytesMax, flood }, now)
    this.#timeouts = new ConnectionTimeouts(limits, now)
    this.#queue = new SendQueue(socket, this.#session, this.#scheduler, () => this.#flush())
    socket.on('data', (bytes: Buffer) => this.#receive(bytes))
    socket.on('drain', () => socket.resume())
    socket.on('end', () => {
      this.#write()
      socket.end()
    })
    socket.once('close', () => this.#onClose())
    this.#flush()
  }

  drain(): void {
    this.#isDraining = true
    this.#session.drain()
    this.#flush()
  }

  get idleSince(): number | undefined {
    return this.#session.open === 0 || this.#timeouts.isSlowUpload ? this.#timeouts.since : undefined
  }

  checkTimeouts(now: number): void {
    if (now >= this.#endsAt) this.drain()
    const requests = this.#requests.values()
    for (const { exchange } of requests) exchange.checkTimeouts(now)
    this.#session.endUploads(now, this.#context.limits.lingerMs)
    this.#flush()
    const { isIncomplete, open } = this.#session
    const hasUpload = requests.some(({ body }) => body?.hasEnded === false)
    this.#timeouts.enter(isIncomplete ? 'head' : hasUpload ? 'body' : open > 0 ? 'response' : 'idle', now)
    const exceeded = this.#timeouts.exceeded(now, {
      awaitsBody: requests.some(awaitsBody),
      receivedBytes: this.#bodyBytes,
      awaitsReader: this.#socket.writableLength > 0,
      sentBytes: this.#socket.bytesWritten - this.#socket.writableLength,
    })
    if (exceeded === 'head' || exceeded === 'rate') {
      this.#countSlow()
      this.#socket.destroy()
    } else if (exceeded === 'idle') {
      if (!this.#wasSlow) this.#context.meter.count('http.idle')
      // After GOAWAY, the client has the same time again to acknowledge it.
      if (this.#isDraining) this.#socket.destroy()
      else this.drain()
    } else if (open > 0) this.#resetSlowStreams(now, requests)
  }

  #resetSlowStreams(now: number, requests: readonly Request[]): void {
    const { limits } = this.#context
    const timeouts = (this.#streamTimeouts ??= new StreamTimeouts(limits))
    const uploads = requests
      .filter(awaitsBody)
      .map(({ sender, receivedBytes }) => ({ stream: sender.stream, bytes: receivedBytes }))
    const responses = this.#queue.waiting.map(({ stream, sentBytes }) => ({
      stream,
      bytes: sentBytes,
      isPaused: this.#session.isPaused(stream),
    }))
    const overdue = requests.filter(
      ({ body, exchange }) => body?.hasEnded === false && now - exchange.begunAt > limits.bodyTimeoutMs,
    )
    for (const { stream } of [
      ...overdue.map(({ sender }) => sender),
      ...timeouts.stalledUploads(now, uploads, this.#bodyBytes),
      ...timeouts.slowResponses(now, responses, this.#scheduler.sentBytes),
    ]) {
      this.#countSlow()
      // Some clients take a body that ends with CANCEL for complete.
      this.#session.reset(stream, codes.internalError)
      this.#abandon(stream, new Fault('net/unreachable', 'The client paused for too long.'))
    }
  }

  /** Counts connections, as HTTP/1 does. */
  #countSlow(): void {
    if (!this.#wasSlow) this.#context.meter.count('http.slow')
    this.#wasSlow = true
  }

  #abandon(stream: number, reason?: Fault): void {
    const request = this.#requests.get(stream)
    request?.exchange.abandon(reason)
    request?.body?.fail(reason ?? clientLeft())
    this.#queue.cancel(stream)
  }

  #receive(bytes: Buffer): void {
    for (const event of this.#session.receive(bytes, this.#context.clock.now())) this.#handle(event)
    // TLS reports each record by itself, so more requests may follow in this turn.
    if ((this.#unansweredBytes += bytes.length) > unansweredBytesMax) this.#write()
    this.#flush()
    if (this.#socket.writableLength > unsentBytesMax) this.#socket.pause()
  }

  #handle(event: SessionEvent): void {
    if (event.kind === 'request') {
      this.#begin(event)
      return
    }
    const request = this.#requests.get(event.stream)
    if (event.kind === 'data') {
      this.#bodyBytes += event.bytes.length
      if (request === undefined) this.#session.consumed(event.stream, event.bytes.length)
      else if (!request.body!.hasEnded) this.#addToBody(request, event.bytes)
    } else if (event.kind === 'ended') {
      request?.body?.end(event.trailers)
    } else if (event.kind === 'reset') {
      this.#abandon(event.stream)
    } else if (request !== undefined && !this.#client.isForwarder) {
      this.#trustPriorities()
      this.#scheduler.reprioritize(request.sender, event.priority)
    }
  }

  /** If memory is scarce and the client has more than its share, the upload that holds the most is reset. */
  #addToBody(request: Request, bytes: Buffer): void {
    const unread = (this.#unread ??= new UnreadUploads(
      new HeldBytes(this.#context, this.#client, this.#socket),
    ))
    request.receivedBytes += bytes.length
    const hasRoom = unread.addChunk(request.sender.stream, bytes.length)
    // A copy, because a slice would keep the whole received buffer in memory.
    request.body!.push(Uint8Array.from(bytes))
    if (hasRoom) return
    const uploads = this.#requests.values().filter(({ body }) => body?.hasEnded === false)
    const sizeOf = ({ sender }: Request): number => unread.bytesOf(sender.stream)
    const { sender, body } = uploads.reduce((a, b) => (sizeOf(b) > sizeOf(a) ? b : a))
    this.#session.reset(sender.stream, codes.enhanceYourCalm)
    this.#abandon(sender.stream, new Fault('net/unreachable', 'This edge has no memory left for the upload.'))
    body!.discard()
  }

  #begin({ stream, head, headBytes, ends, priority }: SessionEvent & { kind: 'request' }): void {
    const { limits, isClosing } = this.#context
    if (++this.#requestCount >= limits.requestsPerConnectionMax || isClosing) this.#session.drain()
    if (head === undefined) {
      this.#session.done()
      const reason = 'The header fields of the request are too long or too many.'
      void this.#send(stream, rejection(431, 'Invalid request', reason))
      return
    }
    const heldBytes = headBytes > ordinaryHeadBytesMax ? headBytes : 0
    if (heldBytes > 0 && !this.#context.unsentBytes.acquire(this.#client.network, heldBytes)) {
      this.#context.meter.count('http.limited.buffers')
      this.#session.done()
      void this.#send(stream, rejection(503, 'Overloaded', noRoomForHead))
      return
    }
    const body = ends ? undefined : this.#createBody(stream, head.fields)
    const { method, target, fields } = head
    const exchange = new Exchange(this.#context, this.#client, {
      method,
      target,
      fields,
      version: '2',
      body: body?.stream ?? noBody,
      trailers: body === undefined ? noTrailers : () => body.trailers,
      interim: (status, more) => this.#interim(stream, status, more),
    })
    this.#timeouts.restartIdleTime(exchange.begunAt)
    const requested = this.#requestedPriority(priority, fields)
    const { response } = exchange
    if (!(response instanceof Promise) && this.#sendNow(stream, method, response)) {
      exchange.end()
      this.#done(heldBytes)
      return
    }
    const mayPause = body !== undefined && isGrpc(fields)
    const sender = this.#scheduler.createSender(stream, requested)
    const request: Request = {
      exchange,
      body,
      heldBytes,
      mayPause,
      isHeadSent: false,
      receivedBytes: 0,
      sender,
    }
    this.#requests.add(stream, request)
    void this.#answer(stream, method, request)
  }

  #requestedPriority(ofFrames: Priority | undefined, fields: readonly Field[]): Priority | undefined {
    // RFC 9218 §13.1: visitors who share the connection of a load balancer must not delay each other.
    if (this.#client.isForwarder) return neutralPriority
    const field = fieldValue(fields, 'priority')
    const stated = ofFrames ?? (field === undefined ? undefined : parsePriority(field))
    if (stated !== undefined) this.#trustPriorities()
    return stated ?? (this.#hasPriorities ? defaultPriority : undefined)
  }

  /** RFC 9218 §4: a client that states priorities omits only the default, also in its earlier requests. */
  #trustPriorities(): void {
    if (this.#hasPriorities) return
    this.#hasPriorities = true
    for (const { sender } of this.#requests.values()) this.#scheduler.reprioritize(sender, defaultPriority)
  }

  #done(heldBytes: number): void {
    this.#session.done()
    if (heldBytes > 0) this.#context.unsentBytes.release(this.#client.network, heldBytes)
  }

  #createBody(stream: number, fields: readonly Field[]): BodyQueue {
    return new BodyQueue({
      requested: () => this.#continue(stream, fields),
      consumed: bytes => {
        this.#unread!.removeChunk(stream, bytes)
        this.#session.consumed(stream, bytes)
        this.#flush()
      },
    })
  }

  /** RFC 9110 §10.1.1: the client sends the body once the handler reads it. */
  #continue(stream: number, fields: readonly Field[]): void {
    if (!fields.some(([key, value]) => key === 'expect' && value.toLowerCase() === '100-continue')) return
    this.#session.respond(stream, { status: 100, fields: [] }, false)
    this.#flush()
  }

  #interim(stream: number, status: number, fields: readonly Field[]): void {
    if (status < 102 || status > 199 || !areValid(fields) || this.#requests.get(stream)?.isHeadSent) return
    this.#session.respond(stream, { status, fields }, false)
    this.#flush()
  }

  /** Returns false for a response that needs more than one step, and if there is no space. The caller writes. */
  #sendNow(stream: number, method: string, response: IngressResponse): boolean {
    const { sizeBytes, trailers } = response
    const body = method === 'HEAD' ? undefined : response.body
    const isSmall = body instanceof Uint8Array && body.length === sizeBytes && body.length <= partBytes
    if (trailers !== undefined || !(body === undefined || isSmall)) return false
    const bytes = body as Uint8Array | undefined
    const isEmpty = bytes === undefined || bytes.length === 0
    if (isEmpty ? this.#socket.writableNeedDrain : !this.#queue.hasRoomFor(stream, bytes.length)) return false
    this.#session.respond(stream, response, isEmpty)
    if (!isEmpty) this.#queue.sendWhole(stream, bytes)
    return true
  }

  /** Never rejects. */
  async #answer(stream: number, method: string, request: Request): Promise<void> {
    const { exchange, body } = request
    const { meter, log } = this.#context
    try {
      const response = await exchange.response
      request.isHeadSent = true
      if (!this.#sendNow(stream, method, response))
        await this.#send(stream, method === 'HEAD' ? { ...response, body: undefined } : response, request)
    } catch (error) {
      exchange.cut(error)
      meter.count(exchange.reason !== undefined ? 'http.left' : 'http.cut')
      if (exchange.reason === undefined) log.warn({ err: error }, 'a response was cut off')
      this.#session.reset(stream, codes.internalError)
    } finally {
      exchange.end()
      this.#done(request.heldBytes)
      this.#requests.delete(stream)
      body?.discard()
      this.#flush()
    }
  }

  async #send(stream: number, response: IngressResponse, request?: Request): Promise<void> {
    const { body, sizeBytes, trailers } = response
    const sender = request?.sender ?? this.#scheduler.createSender(stream, undefined)
    const ofType = priorityOfType(fieldValue(response.fields, 'content-type') ?? '')
    if (sender.priority === undefined || (ofType === eventPriority && !this.#client.isForwarder))
      sender.priority = ofType
    sender.sizeBytes = sizeBytes ?? 0
    const bytes = body ?? new Uint8Array(0)
    const isComplete = bytes instanceof Uint8Array && trailers === undefined
    const isEmpty = isComplete && bytes.length === 0
    this.#session.respond(stream, response, isEmpty)
    if (isEmpty) this.#flush()
    else if (isComplete && (request === undefined || bytes.length === sizeBytes))
      await this.#sendData(sender, bytes, true, Math.min(bytes.length, partBytes))
    else await this.#stream(stream, response, request!)
  }

  async #stream(stream: number, response: IngressResponse, request: Request): Promise<void> {
    const chunks = request.exchange.chunks(response)
    // The first chunk of an event stream may take minutes, and the client needs the header before.
    this.#flush()
    let last: Uint8Array = new Uint8Array(0)
    let missingBytes = response.sizeBytes ?? Number.POSITIVE_INFINITY
    for (let chunk = await chunks.next(); chunk !== undefined; chunk = await chunks.next()) {
      if (!(chunk instanceof Uint8Array)) {
        if (!(await this.#sendFiles(request.sender, chunk))) return
        missingBytes -= chunk.sentBytes
        continue
      }
      missingBytes -= chunk.length
      // The chunk that completes the body waits for the end of its source. If the source has more, the response is cut.
      if (missingBytes === 0) last = chunk
      else if (!(await this.#sendData(request.sender, chunk, false))) return
    }
    const trailers = response.trailers?.() ?? []
    const isEnd = trailers.length === 0
    if ((isEnd || last.length > 0) && !(await this.#sendData(request.sender, last, isEnd))) return
    if (!isEnd) this.#session.respond(stream, { fields: trailers }, true)
    this.#flush()
  }

  async #sendFiles(sender: Sender, run: FileRun): Promise<boolean> {
    for await (const bytes of readFiles(run)) {
      const isNeeded = await this.#sendData(sender, bytes, false)
      // The buffer will be used again, and writing copies its frames.
      this.#write()
      if (!isNeeded) return false
    }
    return true
  }

  /**
   * Resolves when all bytes are in frames, with false if the response is no longer needed. `heldBytes` stay in memory
   * while it waits: of a body that is shared, only one part.
   */
  #sendData(
    sender: Sender,
    bytes: Uint8Array,
    isEnd: boolean,
    heldBytes = bytes.length,
  ): boolean | Promise<boolean> {
    const sent = this.#queue.send(sender, bytes, isEnd)
    this.#flush()
    if (typeof sent === 'boolean') return sent
    const { unsentBytes, meter } = this.#context
    const { network } = this.#client
    if (unsentBytes.acquire(network, heldBytes)) {
      void sent.then(() => unsentBytes.release(network, heldBytes))
      return sent
    }
    meter.count('http.limited.buffers')
    this.#queue.cancel(sender.stream)
    this.#session.reset(sender.stream, codes.enhanceYourCalm)
    return false
  }

  /** Writes all frames at the end of this turn of the event loop, in which more origins and files may answer. */
  #flush(): void {
    if (this.#isFlushing) return
    this.#isFlushing = true
    setImmediate(() => {
      this.#isFlushing = false
      if (!this.#queue.fill()) return this.#write()
      // Waits for all microtasks, in which a source may add more chunks to this write.
      queueMicrotask(() => process.nextTick(() => this.#write()))
    })
  }

  #write(): void {
    this.#queue.write()
    this.#unansweredBytes = 0
    if (this.#socket.destroyed) return
    if (this.#session.error !== undefined) {
      this.#context.meter.count('http.malformed')
      this.#socket.destroySoon()
    } else if (!this.#hasRoom()) this.#socket.destroy()
    else if (this.#session.isDrained) this.#end()
  }

  /** Counts an incomplete request head, and unsent response heads, which flow control does not limit. */
  #hasRoom(): boolean {
    const bytes = this.#session.blockBytes + Math.max(0, this.#socket.writableLength - unsentBytesMax)
    if (this.#held === undefined && bytes <= ordinaryHeadBytesMax) return true
    return (this.#held ??= new HeldBytes(this.#context, this.#client, this.#socket)).set(bytes)
  }

  /** Closes the connection, and destroys it if the client does not close its side in time. */
  #end(): void {
    if (this.#socket.writableEnded) return
    const cancel = this.#context.clock.after(this.#context.limits.lingerMs, () => this.#socket.destroy())
    this.#socket.once('close', cancel).end()
  }

  #onClose(): void {
    for (const { sender } of this.#requests.values()) this.#abandon(sender.stream)
    this.#queue.cancelAll()
  }
}
