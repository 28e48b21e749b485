// A connection with HTTP/2: frames from the session, responses from the handler.
//
// Frames of one turn of the event loop are sent in one write. Each response requests its next chunk only if its own
// flow control window, that of the connection, and the socket have space. So a slow client costs one chunk per
// response, and responses that share a connection take turns.

import type { Socket } from 'node:net'
import { endLoan } from '../../base/buffer-pool.ts'
import type { FileRun } from '../../base/file-part.ts'
import { ordinaryHeadBytesMax } from '../../base/limits/head-sizes.ts'
import { codes } from '../http2/frames.ts'
import { Session } from '../http2/session.ts'
import type { SessionEvent } from '../http2/session-interface.ts'
import { StreamTable } from '../http2/stream-table.ts'
import { isGrpc } from '../proxy/origin-messages.ts'
import { noBody, noTrailers } from '../semantics/body.ts'
import { areValid } from '../semantics/header-validation.ts'
import type { Field, IngressResponse } from '../semantics/message.ts'
import { BodyQueue } from './body-queue.ts'
import type { Client, ServerContext } from './client-limits.ts'
import type { HttpConnection } from './connections/client-socket.ts'
import { ConnectionTimeouts } from './connections/connection-timeouts.ts'
import { HeldBytes, noRoomForHead } from './connections/held-bytes.ts'
import { lingerBytesMax } from './connections/lingering-close.ts'
import { joinedBytesMax, partBytes, writeParts } from './connections/write-buffer.ts'
import { readFiles } from './file-reader.ts'
import { clientLeft, Exchange, rejection } from './http-exchange.ts'

/** What a client may upload before a handler reads it: at 100 ms of latency 20 Mbit/s per stream, 80 in total. */
const streamWindowBytes = 256 * 1024
const windowBytes = 1024 * 1024
/** A browser that leaves a page resets up to a hundred streams at once. */
const flood = { burst: 2000, perS: 200 }
/** Chunk size at which the responses of a connection are interleaved. */
const sharedPartBytes = 64 * 1024
/** Maximum size of responses that are combined in one write. The rest of the buffer is for frames. */
const togetherBytesMax = joinedBytesMax - 16 * 1024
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
  /** Called when there may be space again, or will never be. */
  wake: (() => void) | undefined
}

export class Http2Connection implements HttpConnection {
  readonly #context: ServerContext
  readonly #socket: Socket
  readonly #client: Client
  readonly #session: Session
  readonly #timeouts: ConnectionTimeouts
  readonly #requests = new StreamTable<Request>()
  /** Bodies whose last frame is in the next write. */
  readonly #framedBodies: Uint8Array[] = []
  #held: HeldBytes | undefined
  #requestCount = 0
  #bodyBytes = 0
  #unansweredBytes = 0
  readonly #endsAt: number
  #isFlushing = false
  #isDraining = false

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
    socket.on('data', (bytes: Buffer) => this.#receive(bytes))
    socket.on('drain', () => this.#wakeAll())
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
      awaitsBody: requests.some(({ body, mayPause }) => body?.isAwaited && !mayPause),
      receivedBytes: this.#bodyBytes,
      awaitsReader: this.#socket.writableNeedDrain || requests.some(({ wake }) => wake !== undefined),
      sentBytes: this.#socket.bytesWritten - this.#socket.writableLength,
    })
    if (exceeded === undefined) return
    this.#context.meter.count(exceeded === 'idle' ? 'http.idle' : 'http.slow')
    // After GOAWAY, the client has the same time again to acknowledge it.
    if (exceeded !== 'idle' || this.#isDraining) this.#socket.destroy()
    else this.drain()
  }

  #receive(bytes: Buffer): void {
    for (const event of this.#session.receive(bytes, this.#context.clock.now())) this.#handle(event)
    // TLS reports each record by itself, and responses that waited for the window continue after this call.
    if ((this.#unansweredBytes += bytes.length) > unansweredBytesMax) this.#write()
    else this.#flush()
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
      // A copy, because a slice would keep the whole received buffer in memory.
      else request.body!.push(Uint8Array.from(event.bytes))
    } else if (event.kind === 'ended') {
      request?.body?.end(event.trailers)
    } else if (event.kind === 'reset') {
      request?.exchange.abandon()
      request?.body?.fail(clientLeft())
      request?.wake?.()
    } else if (event.stream === 0) {
      this.#wakeAll()
    } else {
      request?.wake?.()
    }
  }

  #begin({ stream, head, headBytes, ends }: SessionEvent & { kind: 'request' }): void {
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
    const { response } = exchange
    if (!(response instanceof Promise) && this.#sendNow(stream, method, response)) {
      exchange.end()
      this.#done(heldBytes)
      return
    }
    const mayPause = body !== undefined && isGrpc(fields)
    const request: Request = { exchange, body, heldBytes, mayPause, isHeadSent: false, wake: undefined }
    this.#requests.add(stream, request)
    void this.#answer(stream, method, request)
  }

  #done(heldBytes: number): void {
    this.#session.done()
    if (heldBytes > 0) this.#context.unsentBytes.release(this.#client.network, heldBytes)
  }

  #createBody(stream: number, fields: readonly Field[]): BodyQueue {
    return new BodyQueue({
      requested: () => this.#continue(stream, fields),
      consumed: bytes => {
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
    const size = bytes?.length ?? 0
    if (this.#socket.writableNeedDrain || this.#session.room(stream) < size) return false
    if (this.#session.untakenBytes + size > togetherBytesMax) return false
    const isEmpty = bytes === undefined || bytes.length === 0
    this.#session.respond(stream, response, isEmpty)
    if (isEmpty) return true
    this.#session.send(stream, bytes, true)
    this.#framedBodies.push(bytes)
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
    const bytes = body ?? new Uint8Array(0)
    const isComplete = bytes instanceof Uint8Array && trailers === undefined
    const isEmpty = isComplete && bytes.length === 0
    this.#session.respond(stream, response, isEmpty)
    if (isEmpty) this.#flush()
    else if (isComplete && (request === undefined || bytes.length === sizeBytes))
      await this.#sendData(stream, bytes, true, request, Math.min(bytes.length, partBytes))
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
        if (!(await this.#sendFiles(stream, chunk, request))) return
        missingBytes -= chunk.sentBytes
        continue
      }
      missingBytes -= chunk.length
      // The chunk that completes the body waits for the end of its source. If the source has more, the response is cut.
      if (missingBytes === 0) last = chunk
      else if (!(await this.#sendData(stream, chunk, false, request))) return
    }
    const trailers = response.trailers?.() ?? []
    const isEnd = trailers.length === 0
    if ((isEnd || last.length > 0) && !(await this.#sendData(stream, last, isEnd, request))) return
    if (!isEnd) this.#session.respond(stream, { fields: trailers }, true)
    this.#flush()
  }

  async #sendFiles(stream: number, run: FileRun, request: Request): Promise<boolean> {
    for await (const bytes of readFiles(run)) {
      const isNeeded = await this.#sendData(stream, bytes, false, request)
      // The buffer will be used again, and writing copies its frames.
      this.#write()
      if (!isNeeded) return false
    }
    return true
  }

  /**
   * Resolves when there is space for more, with false if the response is no longer needed. `heldBytes` stay in memory
   * while it waits: of a body that is shared, only one part.
   */
  async #sendData(
    stream: number,
    bytes: Uint8Array,
    isEnd: boolean,
    request: Request | undefined,
    heldBytes = bytes.length,
  ): Promise<boolean> {
    for (let at = 0; ; ) {
      const part = bytes.subarray(at, at + (this.#requests.size > 1 ? sharedPartBytes : partBytes))
      const sent = this.#session.send(stream, part, isEnd && at + part.length === bytes.length)
      at += sent
      if (isEnd && at === bytes.length) this.#framedBodies.push(bytes)
      // Responses that end or use up their window in one turn of the event loop share a write.
      if ((at === bytes.length || sent < part.length) && this.#session.untakenBytes <= partBytes)
        this.#flush()
      else this.#write()
      const hasSpace = at < bytes.length && sent === part.length && !this.#socket.writableNeedDrain
      if (hasSpace && !this.#socket.destroyed) {
        // A plain socket may take a whole body within one turn of the event loop.
        if (this.#requests.size > 1) await new Promise(resolve => setImmediate(resolve))
        continue
      }
      if (at === bytes.length && (isEnd || !this.#socket.writableNeedDrain)) return true
      if (request === undefined || request.exchange.reason !== undefined || this.#socket.destroyed) {
        this.#session.reset(stream)
        return false
      }
      if (!(await this.#drained(request, heldBytes))) {
        this.#session.reset(stream, codes.enhanceYourCalm)
        return false
      }
      if (at === bytes.length) return request.exchange.reason === undefined
    }
  }

  /** Unsent bytes of all connections have a limit. Returns false at once for the clients with the most. */
  async #drained(request: Request, heldBytes: number): Promise<boolean> {
    const { unsentBytes, meter } = this.#context
    const { network } = this.#client
    if (!unsentBytes.acquire(network, heldBytes)) {
      meter.count('http.limited.buffers')
      return false
    }
    await new Promise<void>(resolve => {
      request.wake = resolve
    })
    request.wake = undefined
    unsentBytes.release(network, heldBytes)
    return true
  }

  #wakeAll(): void {
    if (this.#socket.isPaused()) this.#socket.resume()
    for (const { wake } of this.#requests.values()) wake?.()
  }

  /** Writes all frames at the end of this turn of the event loop, in which more origins and files may answer. */
  #flush(): void {
    if (this.#isFlushing) return
    this.#isFlushing = true
    setImmediate(() => {
      this.#isFlushing = false
      this.#write()
    })
  }

  #write(): void {
    const frames = this.#session.takeFrames()
    this.#unansweredBytes = 0
    if (this.#socket.destroyed) return
    const isCopied = frames.length > 0 && writeParts(this.#socket, frames)
    for (let body = this.#framedBodies.pop(); body !== undefined; body = this.#framedBodies.pop())
      if (isCopied) endLoan(body)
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
    for (const { exchange, body, wake } of this.#requests.values()) {
      exchange.abandon()
      body?.fail(clientLeft())
      wake?.()
    }
  }
}
