// Parses HTTP/2 frames and checks what can be checked without the state of a stream.
//
// It validates lengths, padding, the preface, and which frames belong to stream 0, and joins header blocks (RFC 9113
// §3.4, §4, §6). Every error ends the connection, which §5.4.2 allows for stream errors too. The limits on header
// blocks protect against CONTINUATION floods (VU#421644).

import {
  codes,
  flags,
  frameBytesDefault,
  frameTypes,
  headBytes,
  preface,
  settings,
  windowMax,
} from './frames.ts'
import { type Priority, parsePriority, priorityOfDependency } from './priority.ts'

export class ConnectionError extends Error {
  readonly code: number
  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

/** The priority fields of RFC 7540 §6.3. */
interface Dependency {
  readonly isOnItself: boolean
  readonly priority: Priority | undefined
}

export type Frame =
  /** `flowBytes` count for flow control, including padding. */
  | { type: 'data'; stream: number; bytes: Buffer; flowBytes: number; ends: boolean }
  | { type: 'headers'; stream: number; block: Buffer; ends: boolean; dependency: Dependency | undefined }
  | { type: 'priority'; stream: number; dependency: Dependency }
  | { type: 'priorityUpdate'; stream: number; priority: Priority }
  | { type: 'rstStream'; stream: number }
  | { type: 'settings'; ack: boolean; values: [id: number, value: number][] }
  | { type: 'ping'; ack: boolean; payload: Buffer }
  | { type: 'windowUpdate'; stream: number; more: number }
  /** GOAWAY, and unknown types (§5.5). */
  | { type: 'other' }

interface Block {
  readonly stream: number
  readonly ends: boolean
  readonly dependency: Dependency | undefined
  readonly parts: Buffer[]
  bytes: number
}

/**
 * Larger header blocks end the connection. Smaller ones that exceed the limit on header fields get a 431 response, for
 * which they must be decoded.
 */
const blockBytesMax = 64 * 1024
/** Clients split blocks at 16 KiB; some at 4. */
const pieceBytesMin = 4096

export class FrameParser {
  readonly #blockBytesMax: number
  readonly #piecesMax: number
  #rest: Buffer = Buffer.alloc(0)
  #hasPreface = false
  #hasSettings = false
  #block: Block | undefined

  constructor(headBytesMax: number, discardedCookieBytes = 0) {
    this.#blockBytesMax = Math.max(blockBytesMax, 2 * headBytesMax) + discardedCookieBytes
    this.#piecesMax = this.#blockBytesMax / pieceBytesMin
  }

  /** Whether the client has sent only part of the preface, a header block or a frame other than DATA. */
  get isIncomplete(): boolean {
    // A steady upload is nearly always in the middle of a frame.
    const isInFrame = this.#rest.length > 0 && this.#rest[3] !== frameTypes.data
    return !this.#hasSettings || this.#block !== undefined || isInFrame
  }

  /** Size of the header block that is incomplete. */
  get blockBytes(): number {
    return this.#block?.bytes ?? 0
  }

  /** Calls `handle` for every complete frame. Throws ConnectionError. */
  read(bytes: Buffer, handle: (frame: Frame) => void): void {
    this.#rest = this.#rest.length === 0 ? bytes : Buffer.concat([this.#rest, bytes])
    if (!this.#hasPreface && !this.#readPreface()) return
    let at = 0
    while (this.#rest.length - at >= headBytes) {
      const length = this.#rest.readUIntBE(at, 3)
      if (length > frameBytesDefault) throw new ConnectionError(codes.frameSizeError, 'frame too long (§4.2)')
      const end = at + headBytes + length
      if (this.#rest.length < end) break
      const stream = this.#rest.readUInt32BE(at + 5) & windowMax
      const payload = this.#rest.subarray(at + headBytes, end)
      const frame = this.#frame(this.#rest[at + 3]!, this.#rest[at + 4]!, stream, payload)
      if (frame !== undefined) handle(frame)
      at = end
    }
    this.#rest = this.#rest.subarray(at)
  }

  #readPreface(): boolean {
    const length = Math.min(this.#rest.length, preface.length)
    if (!this.#rest.subarray(0, length).equals(preface.subarray(0, length)))
      throw new ConnectionError(codes.protocolError, 'no connection preface (§3.4)')
    if (length < preface.length) return false
    this.#rest = this.#rest.subarray(length)
    this.#hasPreface = true
    return true
  }

  #frame(type: number, flagBits: number, stream: number, payload: Buffer): Frame | undefined {
    if (!this.#hasSettings && (type !== frameTypes.settings || flagBits & flags.ack))
      throw new ConnectionError(codes.protocolError, 'the first frame is not SETTINGS (§3.4)')
    if (this.#block !== undefined && (type !== frameTypes.continuation || stream !== this.#block.stream))
      throw new ConnectionError(codes.protocolError, 'another frame inside a header block (§6.2)')
    checkShape(type, stream, payload.length)
    switch (type) {
      case frameTypes.data: {
        const ends = (flagBits & flags.endStream) !== 0
        return { type: 'data', stream, bytes: unpadded(flagBits, payload), flowBytes: payload.length, ends }
      }
      case frameTypes.headers:
        return this.#headers(flagBits, stream, payload)
      case frameTypes.continuation:
        return this.#piece(flagBits, payload)
      case frameTypes.priority:
        return { type: 'priority', stream, dependency: dependencyOf(stream, payload) }
      case frameTypes.priorityUpdate:
        return priorityUpdateOf(payload)
      case frameTypes.rstStream:
        return { type: 'rstStream', stream }
      case frameTypes.settings:
        this.#hasSettings = true
        return settingsOf(flagBits, payload)
      case frameTypes.ping:
        return { type: 'ping', ack: (flagBits & flags.ack) !== 0, payload }
      case frameTypes.windowUpdate:
        return { type: 'windowUpdate', stream, more: payload.readUInt32BE(0) & windowMax }
      default:
        return { type: 'other' }
    }
  }

  #headers(flagBits: number, stream: number, payload: Buffer): Frame | undefined {
    let rest = unpadded(flagBits, payload)
    let dependency: Dependency | undefined
    if (flagBits & flags.priority) {
      if (rest.length < 5)
        throw new ConnectionError(codes.frameSizeError, 'HEADERS too short for its priority (§6.2)')
      dependency = dependencyOf(stream, rest)
      rest = rest.subarray(5)
    }
    const ends = (flagBits & flags.endStream) !== 0
    if (flagBits & flags.endHeaders) return { type: 'headers', stream, block: rest, ends, dependency }
    this.#block = { stream, ends, dependency, parts: [], bytes: 0 }
    return this.#piece(flagBits, rest)
  }

  #piece(flagBits: number, payload: Buffer): Frame | undefined {
    const block = this.#block
    if (block === undefined)
      throw new ConnectionError(codes.protocolError, 'CONTINUATION without HEADERS (§6.10)')
    // A copy, because a slice would keep the whole received buffer in memory.
    block.parts.push(Buffer.from(payload))
    block.bytes += payload.length
    if (block.bytes > this.#blockBytesMax || block.parts.length > this.#piecesMax)
      throw new ConnectionError(codes.enhanceYourCalm, 'header block too long')
    if (!(flagBits & flags.endHeaders)) return undefined
    this.#block = undefined
    const { stream, ends, dependency, parts } = block
    return { type: 'headers', stream, block: Buffer.concat(parts), ends, dependency }
  }
}

const streamTypes: readonly number[] = [
  frameTypes.data,
  frameTypes.headers,
  frameTypes.priority,
  frameTypes.rstStream,
  frameTypes.continuation,
]
const connectionTypes: readonly number[] = [
  frameTypes.settings,
  frameTypes.ping,
  frameTypes.goaway,
  frameTypes.priorityUpdate,
]
const exactBytes: Readonly<Record<number, number>> = {
  [frameTypes.priority]: 5,
  [frameTypes.rstStream]: 4,
  [frameTypes.ping]: 8,
  [frameTypes.windowUpdate]: 4,
}

function checkShape(type: number, stream: number, length: number): void {
  if (stream === 0 ? streamTypes.includes(type) : connectionTypes.includes(type))
    throw new ConnectionError(codes.protocolError, `frame type ${type} on stream ${stream} (§6)`)
  if (type === frameTypes.pushPromise)
    throw new ConnectionError(codes.protocolError, 'PUSH_PROMISE from a client (§8.4)')
  const wrong = length !== (exactBytes[type] ?? length) || (type === frameTypes.goaway && length < 8)
  if (wrong) throw new ConnectionError(codes.frameSizeError, `frame type ${type} with ${length} bytes (§6)`)
}

function settingsOf(flagBits: number, payload: Buffer): Frame {
  const ack = (flagBits & flags.ack) !== 0
  if (payload.length % 6 !== 0 || (ack && payload.length > 0))
    throw new ConnectionError(codes.frameSizeError, 'invalid length of SETTINGS (§6.5)')
  const values: [number, number][] = []
  for (let at = 0; at < payload.length; at += 6) {
    const [id, value] = [payload.readUInt16BE(at), payload.readUInt32BE(at + 2)]
    checkSetting(id, value)
    values.push([id, value])
  }
  return { type: 'settings', ack, values }
}

/** §6.5.2. */
function checkSetting(id: number, value: number): void {
  if (id === settings.enablePush && value > 1)
    throw new ConnectionError(codes.protocolError, 'invalid ENABLE_PUSH')
  if (id === settings.maxFrameSize && (value < frameBytesDefault || value > 0xff_ffff))
    throw new ConnectionError(codes.protocolError, 'invalid MAX_FRAME_SIZE')
  if (id === settings.initialWindowSize && value > windowMax)
    throw new ConnectionError(codes.flowControlError, 'invalid INITIAL_WINDOW_SIZE')
}

/** The payload of DATA or HEADERS without its padding (§6.1). */
function unpadded(flagBits: number, payload: Buffer): Buffer {
  if (!(flagBits & flags.padded)) return payload
  const padding = payload[0]
  if (padding === undefined || padding >= payload.length)
    throw new ConnectionError(codes.protocolError, 'padding longer than the frame (§6.1)')
  return payload.subarray(1, payload.length - padding)
}

function dependencyOf(stream: number, payload: Buffer): Dependency {
  return {
    isOnItself: (payload.readUInt32BE(0) & windowMax) === stream,
    priority: priorityOfDependency(payload),
  }
}

function priorityUpdateOf(payload: Buffer): Frame {
  if (payload.length < 4) throw new ConnectionError(codes.frameSizeError, 'PRIORITY_UPDATE too short (§4.2)')
  const stream = payload.readUInt32BE(0) & windowMax
  if (stream % 2 === 0)
    throw new ConnectionError(codes.protocolError, 'PRIORITY_UPDATE for no request (RFC 9218 §7.1)')
  return { type: 'priorityUpdate', stream, priority: parsePriority(payload.toString('latin1', 4)) }
}
