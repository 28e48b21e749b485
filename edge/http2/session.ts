// The server side of an HTTP/2 connection as a state machine: bytes in, events out (RFC 9113).
//
// It has no socket and no clock. `receive` returns events; `respond`, `send` and `reset` add frames, which `takeFrames`
// returns. Errors are handled as the RFC requires: a stream error sends RST_STREAM, a connection error GOAWAY and sets
// `error`. docs/design/http.md says why node:http2 is not used.

import { discardedCookieBytesMax, ordinaryHeadBytesMax } from '../../base/limits/head-sizes.ts'
import { TokenBucket } from '../../base/limits/token-bucket.ts'
import type { Field } from '../semantics/message.ts'
import { refundPerData, resetCost } from './flood-limits.ts'
import { FlowWindow } from './flow-control.ts'
import { ConnectionError, type Frame, FrameParser } from './frame-parser.ts'
import {
  addHeaderFrames,
  codes,
  flags,
  frame,
  frameBytesDefault,
  frameHead,
  frameTypes,
  integers,
  settings,
  settingsFrame,
  windowDefault,
  windowMax,
} from './frames.ts'
import { CompressionError, Decoder, Encoder, type Head } from './hpack.ts'
import { isValidField, parseRequest, type RequestHead } from './parse-request.ts'
import type { Priority } from './priority.ts'
import type { SessionEvent, SessionOptions } from './session-interface.ts'
import { createStream, EndedStreams, type Stream, type StreamEnd, takeData } from './stream.ts'
import { StreamTable } from './stream-table.ts'

export class Session {
  readonly #options: SessionOptions
  readonly #parser: FrameParser
  readonly #decoder: Decoder
  readonly #encoder = new Encoder()
  readonly #floodBudget: TokenBucket
  readonly #streams = new StreamTable<Stream>()
  readonly #endedStreams = new EndedStreams()
  #out: Uint8Array[]
  #untakenBytes = 0
  #events: SessionEvent[] = []
  /** The fields of the last valid request. */
  #accepted: readonly Field[] = []
  /** The latest priority that arrived before its request (RFC 9218 §7). */
  #early: { readonly stream: number; readonly priority: Priority } | undefined
  #now = 0
  readonly #openedAt: number
  /** Time until the client acknowledged the settings. */
  #roundTripMs: number | undefined
  #hasSettings = false
  #lastStream = 0
  #requestsInProgress = 0
  #sendWindow = windowDefault
  readonly #receiveWindow: FlowWindow
  #streamWindow = windowDefault
  #drainState: 'no' | 'announced' | 'yes' = 'no'
  /** Set after GOAWAY for an error. The caller writes the remaining frames and closes the connection. */
  error: string | undefined

  constructor(options: SessionOptions, now: number) {
    this.#options = options
    this.#openedAt = now
    const { headBytesMax, fieldsMax, cookielessHost } = options
    this.#parser = new FrameParser(headBytesMax, cookielessHost === undefined ? 0 : discardedCookieBytesMax)
    this.#decoder = new Decoder({ listBytesMax: headBytesMax, fieldsMax, cookielessHost })
    this.#floodBudget = new TokenBucket(options.flood.perS, now, options.flood.burst)
    this.#receiveWindow = new FlowWindow(options.windowBytes)
    const ours = {
      [settings.maxConcurrentStreams]: options.streamsMax,
      [settings.initialWindowSize]: options.streamWindowBytes,
    }
    const more = options.windowBytes - windowDefault
    this.#out = [settingsFrame(ours), frame(frameTypes.windowUpdate, 0, 0, integers(more))]
  }

  /** Number of streams that are open in either direction. */
  get open(): number {
    return this.#streams.size
  }

  /** Whether the client has sent only part of the preface, a header block or a frame other than DATA. */
  get isIncomplete(): boolean {
    return this.#parser.isIncomplete
  }

  /** Size of the header block that is incomplete. */
  get blockBytes(): number {
    return this.#parser.blockBytes
  }

  /** The bytes of bodies in the frames that `takeFrames` would return. */
  get untakenBytes(): number {
    return this.#untakenBytes
  }

  /** The frames to write, in order. Returns each once. */
  takeFrames(): Uint8Array[] {
    const out = this.#out
    this.#out = []
    this.#untakenBytes = 0
    return out
  }

  /** `now` in ms. Bytes after an error are ignored. */
  receive(bytes: Buffer, now: number): SessionEvent[] {
    this.#now = now
    if (this.error !== undefined) return []
    try {
      this.#parser.read(bytes, frame => this.#handle(frame))
    } catch (error) {
      this.#fail(error)
    }
    const events = this.#events
    this.#events = []
    return events
  }

  /** Sends a header or trailers. `ends`: no body follows. No effect after a reset. */
  respond(id: number, head: Head, ends: boolean): void {
    const stream = this.#streams.get(id)
    if (stream === undefined || stream.localEnded) return
    addHeaderFrames(this.#out, id, this.#encoder.encode(head), ends)
    if (ends) this.#localEnd(stream)
  }

  /** Whether the flow control window of the connection allows any data. */
  get hasWindow(): boolean {
    return this.#sendWindow > 0
  }

  isOpen(id: number): boolean {
    return this.#streams.has(id)
  }

  /** Whether the flow control window of a stream allows no data. */
  isPaused(id: number): boolean {
    return (this.#streams.get(id)?.sendWindow ?? 0) <= 0
  }

  /** Bytes that can be sent on a stream now. Negative after the client reduced its window, or if the stream ended. */
  room(id: number): number {
    return Math.min(this.#sendWindow, this.#streams.get(id)?.sendWindow ?? -1)
  }

  /** Returns how many of `bytes` the flow control windows allowed. `ends` applies if all were sent. */
  send(id: number, bytes: Uint8Array, ends: boolean): number {
    const stream = this.#streams.get(id)
    if (stream === undefined || stream.localEnded) return bytes.length
    let at = 0
    do {
      const room = Math.min(this.#sendWindow, stream.sendWindow, frameBytesDefault)
      if (room <= 0 && bytes.length > 0) return at
      const part = bytes.length <= room && at === 0 ? bytes : bytes.subarray(at, at + room)
      at += part.length
      const last = ends && at === bytes.length
      this.#out.push(frameHead(part.length, frameTypes.data, last ? flags.endStream : 0, id), part)
      this.#untakenBytes += part.length
      stream.sendWindow -= part.length
      this.#sendWindow -= part.length
      if (part.length >= 1024) this.#floodBudget.refund(refundPerData)
      if (last) this.#localEnd(stream)
    } while (at < bytes.length)
    return at
  }

  /** Sets `error` if the reset exceeds the flood limit. */
  reset(id: number, code: number = codes.cancel): void {
    try {
      if (this.#streams.has(id)) this.#reset(id, code)
    } catch (error) {
      this.#fail(error)
    }
  }

  /** The handler of a request has finished, whatever happened to the stream. */
  done(): void {
    this.#requestsInProgress--
  }

  /** The handler has read `bytes` of a body, so the client may send as many more, or more if the window limits it. */
  consumed(id: number, bytes: number): void {
    const stream = this.#streams.get(id)
    if (stream === undefined || stream.remoteEnded) return
    const window = stream.receiveWindow
    const more = window.consume(bytes)
    const grows = more > 0 && !stream.localEnded && window.isLimited(this.#now, this.#roundTripMs ?? 0)
    this.#openWindow(id, more + (grows ? window.grow(this.#options.windowBytes / this.open) : 0))
  }

  /**
   * Ends uploads whose response was sent more than `lingerMs` ago. Earlier, some clients (curl 7.88) would take the
   * reset for a failure and lose the response.
   */
  endUploads(now: number, lingerMs: number): void {
    for (const stream of this.#streams.values()) {
      if (!stream.localEnded) continue
      stream.endedAt ??= now
      if (now - stream.endedAt >= lingerMs) this.#reset(stream.id, codes.noError)
    }
  }

  /**
   * §6.8: announces the end of the connection. One round trip later, when no request can be in transit any more, a
   * second GOAWAY names the last request.
   */
  drain(): void {
    if (this.#drainState !== 'no' || this.error !== undefined) return
    this.#drainState = 'announced'
    this.#out.push(frame(frameTypes.goaway, 0, 0, integers(windowMax, codes.noError)))
    this.#out.push(frame(frameTypes.ping, 0, 0, Buffer.from('draining')))
  }

  /** The last response of the connection is sent. */
  get isDrained(): boolean {
    return this.#drainState === 'yes' && this.#streams.size === 0
  }

  #handle(frame: Frame): void {
    switch (frame.type) {
      case 'data':
        this.#data(frame)
        break
      case 'headers':
        this.#fields(frame)
        break
      case 'priority':
        this.#spend(1)
        if (frame.dependency.isOnItself) this.#reset(frame.stream, codes.protocolError)
        else this.#prioritize(frame.stream, frame.dependency.priority)
        break
      case 'priorityUpdate':
        this.#spend(1)
        this.#prioritize(frame.stream, frame.priority)
        break
      case 'rstStream':
        this.#requireOpened(frame.stream)
        // A reset after a complete response wastes no work. curl sends one after most responses.
        if (!this.#hasResponse(frame.stream)) this.#spend(this.#streams.has(frame.stream) ? resetCost : 1)
        this.#forget(frame.stream, 'reset')
        break
      case 'settings':
        this.#settings(frame)
        break
      case 'ping':
        this.#ping(frame)
        break
      case 'windowUpdate':
        this.#windowUpdate(frame)
        break
      default:
        this.#spend(1)
    }
  }

  #prioritize(stream: number, priority: Priority | undefined): void {
    if (priority === undefined) return
    if (stream > this.#lastStream) this.#early = { stream, priority }
    else this.#events.push({ kind: 'priority', stream, priority })
  }

  #hasResponse(id: number): boolean {
    return this.#streams.get(id)?.localEnded === true || this.#endedStreams.get(id) === 'ended'
  }

  #data({ stream: id, bytes, flowBytes, ends }: Frame & { type: 'data' }): void {
    this.#requireOpened(id)
    // The connection's window reopens on arrival, so that streams which nobody reads yet cannot use it up.
    this.#openWindow(0, this.#receiveWindow.consume(flowBytes))
    if (bytes.length === 0 && !ends) this.#spend(1)
    const stream = this.#streams.get(id)
    const error =
      stream === undefined || stream.remoteEnded ? 'late' : takeData(stream, bytes, flowBytes, ends)
    if (stream === undefined || error !== undefined) {
      if (stream === undefined || error === 'late') this.#afterEnd(id)
      else this.#reset(id, error!)
      return
    }
    if (stream.localEnded) {
      // §8.1: the response is complete, so the rest of the upload is discarded.
      this.consumed(id, flowBytes)
      if (!ends && (stream.discardedBytes += flowBytes) > this.#options.discardedBytesMax) {
        this.#reset(id, codes.noError)
        return
      }
    } else {
      if (bytes.length > 0) this.#events.push({ kind: 'data', stream: id, bytes })
      if (flowBytes > bytes.length) this.consumed(id, flowBytes - bytes.length)
    }
    if (ends) this.#remoteEnd(stream, [])
  }

  /**
   * A frame on a stream that the client has ended is an error, unless this side reset it and the client cannot know.
   */
  #afterEnd(id: number): void {
    if (this.#streams.has(id)) {
      this.#reset(id, codes.streamClosed)
      return
    }
    const how = this.#endedStreams.get(id)
    if (how === undefined)
      throw new ConnectionError(codes.protocolError, 'frame on an unused stream (§5.1.1)')
    if (how !== 'dropped') throw new ConnectionError(codes.streamClosed, 'frame on a closed stream (§5.1)')
    this.#spend(1)
  }

  #fields({ stream: id, block, ends, dependency }: Frame & { type: 'headers' }): void {
    if (id % 2 === 0)
      throw new ConnectionError(codes.protocolError, 'clients must use odd stream numbers (§5.1.1)')
    // The compression table is shared by all blocks, so each is decoded even if its fields are not needed.
    const { fields, isTruncated, listBytes } = this.#decoder.decode(block)
    const stream = this.#streams.get(id)
    if (stream !== undefined && !stream.remoteEnded) {
      const isComplete = stream.receivedBytes === (stream.announcedBytes ?? stream.receivedBytes)
      if (ends && !isTruncated && isComplete && fields.every(isValidField)) this.#remoteEnd(stream, fields)
      else this.#reset(id, codes.protocolError)
    } else if (id <= this.#lastStream) {
      this.#afterEnd(id)
    } else {
      this.#lastStream = id
      const head = isTruncated ? undefined : parseRequest(fields, this.#accepted)
      if (head !== undefined && listBytes <= ordinaryHeadBytesMax) this.#accepted = fields
      const short = ends && (head?.sizeBytes ?? 0) !== 0
      // §6.8: requests after the last GOAWAY are ignored; the client repeats them on another connection.
      if (this.#drainState === 'yes') return
      if (this.#isFull()) this.#reset(id, codes.refusedStream)
      else if (dependency?.isOnItself || short || (head === undefined && !isTruncated))
        this.#reset(id, codes.protocolError)
      else this.#begin(id, head, listBytes, ends, dependency?.priority)
    }
  }

  /** Reset streams count until their handler has finished, which makes a rapid reset attack useless. */
  #isFull(): boolean {
    const { streamsMax } = this.#options
    return this.#streams.size >= streamsMax || this.#requestsInProgress >= streamsMax * 2
  }

  #begin(
    id: number,
    head: RequestHead | undefined,
    headBytes: number,
    ends: boolean,
    stated?: Priority,
  ): void {
    const priority = this.#early?.stream === id ? this.#early.priority : stated
    const windows = { send: this.#streamWindow, receive: this.#options.streamWindowBytes }
    const stream = createStream(id, windows, head?.sizeBytes)
    this.#streams.add(id, stream)
    this.#requestsInProgress++
    this.#events.push({ kind: 'request', stream: id, head, headBytes, ends, priority })
    stream.remoteEnded = ends
  }

  #settings({ ack, values }: Frame & { type: 'settings' }): void {
    if (this.#hasSettings) this.#spend(1 + values.length / 10)
    this.#hasSettings = true
    if (ack) this.#roundTripMs ??= this.#now - this.#openedAt
    if (ack) return
    for (const [id, value] of values) this.#setting(id, value)
    this.#out.push(frame(frameTypes.settings, flags.ack, 0, Buffer.alloc(0)))
  }

  #setting(id: number, value: number): void {
    if (id === settings.headerTableSize) this.#encoder.resize(value)
    if (id !== settings.initialWindowSize) return
    // §6.9.2: the change applies to the windows of all streams, which may become negative.
    for (const stream of this.#streams.values()) {
      stream.sendWindow += value - this.#streamWindow
      if (stream.sendWindow > windowMax)
        throw new ConnectionError(codes.flowControlError, 'flow control window too large (§6.9.2)')
    }
    this.#streamWindow = value
  }

  #ping({ ack, payload }: Frame & { type: 'ping' }): void {
    this.#spend(1)
    if (!ack) this.#out.push(frame(frameTypes.ping, flags.ack, 0, payload))
    else if (this.#drainState === 'announced') {
      this.#drainState = 'yes'
      this.#out.push(frame(frameTypes.goaway, 0, 0, integers(this.#lastStream, codes.noError)))
    }
  }

  #windowUpdate({ stream: id, more }: Frame & { type: 'windowUpdate' }): void {
    this.#spend(1)
    if (id === 0) {
      if (more === 0) throw new ConnectionError(codes.protocolError, 'WINDOW_UPDATE of 0 (§6.9)')
      this.#sendWindow += more
      if (this.#sendWindow > windowMax)
        throw new ConnectionError(codes.flowControlError, 'flow control window too large (§6.9.1)')
      return
    }
    this.#requireOpened(id)
    const stream = this.#streams.get(id)
    if (stream === undefined) return
    stream.sendWindow += more
    if (more === 0) this.#reset(id, codes.protocolError)
    else if (stream.sendWindow > windowMax) this.#reset(id, codes.flowControlError)
  }

  #requireOpened(id: number): void {
    if (id === 0 || id % 2 === 0 || id > this.#lastStream)
      throw new ConnectionError(codes.protocolError, 'frame on an idle stream (§5.1)')
  }

  #remoteEnd(stream: Stream, trailers: readonly Field[]): void {
    stream.remoteEnded = true
    this.#events.push({ kind: 'ended', stream: stream.id, trailers })
    if (stream.localEnded) this.#forget(stream.id, 'ended')
  }

  #localEnd(stream: Stream): void {
    stream.localEnded = true
    if (stream.remoteEnded) this.#forget(stream.id, 'ended')
  }

  #reset(id: number, code: number): void {
    this.#out.push(frame(frameTypes.rstStream, 0, id, integers(code)))
    this.#forget(id, 'dropped')
    if (code !== codes.noError && code !== codes.cancel) this.#spend(resetCost)
  }

  #forget(id: number, how: StreamEnd): void {
    if (this.#streams.delete(id) && how !== 'ended') this.#events.push({ kind: 'reset', stream: id })
    this.#endedStreams.add(id, how)
  }

  #openWindow(id: number, more: number): void {
    if (more > 0) this.#out.push(frame(frameTypes.windowUpdate, 0, id, integers(more)))
  }

  #spend(cost: number): void {
    if (!this.#floodBudget.take(this.#now, cost))
      throw new ConnectionError(codes.enhanceYourCalm, 'too many control frames')
  }

  #fail(error: unknown): void {
    const isProtocolError = error instanceof ConnectionError || error instanceof CompressionError
    if (!isProtocolError) throw error
    const code = error instanceof ConnectionError ? error.code : codes.compressionError
    this.error = error.message
    this.#out.push(frame(frameTypes.goaway, 0, 0, integers(this.#lastStream, code)))
    for (const { id } of this.#streams.values()) this.#forget(id, 'dropped')
  }
}
