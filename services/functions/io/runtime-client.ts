// The HTTP client for the processes of functions, over their Unix sockets.
//
// It sends requests without a body, which most are, and reads small responses as a whole. undici takes twice as much
// CPU time for these, a fifth of all that an edge needs for a function (`npm run bench -- functions`). Everything
// else goes through undici. Each process belongs to one site, so a wrong response harms that site only.

import { Fault } from '../../../base/fault.ts'
import { oncePerTurn, realClock } from '../../../base/io/clock.ts'
import { BodyQueue } from '../../../edge/io/body-queue.ts'
import type {
  Origin,
  OriginAnswer,
  OriginFailure,
  OriginRequest,
} from '../../../edge/proxy/origin-messages.ts'
import { byName } from '../../../edge/semantics/field-names.ts'
import { kindOfName } from '../../../edge/semantics/header-validation.ts'
import { type Field, withChanges } from '../../../edge/semantics/message.ts'
import { BodyReader, type ResponseHead, ResponseHeads } from '../response-reader.ts'
import { openRuntimeSocket, type RuntimeSocket, sendBytesMax } from './runtime-sockets.ts'

export interface RuntimeClientOptions {
  readonly socketPath: string
  /** Lower-case names of fields that only the edge sets. Visitors' fields of these names are dropped. */
  readonly ownNames: readonly string[]
  /** Until the header of the response arrives. */
  readonly headMs: number
  /** Between two chunks of a body. */
  readonly idleMs: number
  /** For requests with a body or an upgrade. */
  readonly other: Origin & { close(): Promise<void> }
}

const now = oncePerTurn(realClock.now)
/** workerd closes idle connections after five seconds. */
const reusableMs = 3000
const checkMs = 250
const unreadBytesMax = 256 * 1024
const wrongLength = 'its response has a wrong length'
const none = Promise.resolve()
const noTrailers = (): readonly Field[] => []

export interface RuntimeClient {
  /** `own` has fields of `ownNames`. Rejects only with the reason of the signal. */
  request(request: OriginRequest, own: readonly Field[]): Promise<OriginAnswer | OriginFailure>
  close(): Promise<void>
}

export function createRuntimeClient(options: RuntimeClientOptions): RuntimeClient {
  const { socketPath, ownNames, other } = options
  const isOwn = byName(name => ownNames.includes(name.toLowerCase()))
  const linesOf = fieldLines(isOwn)
  const idle: Connection[] = []
  const all = new Set<Connection>()
  const heads = new ResponseHeads()
  const open = (): Connection => {
    const connection = new Connection(socketPath, heads, {
      idle: () => idle.push(connection),
      closed: () => all.delete(connection),
    })
    all.add(connection)
    return connection
  }
  const take = (): Connection => {
    for (let found = idle.pop(); found !== undefined; found = idle.pop()) if (found.isReusable) return found
    return open()
  }
  const timer = setInterval(() => {
    for (const connection of all) connection.checkTimeouts(options)
  }, checkMs)
  timer.unref()
  return {
    request(request, own) {
      const isSimple = request.body === undefined && request.upgrade === undefined
      const lines = isSimple ? linesOf(request.fields) : undefined
      const head = lines === undefined ? undefined : headOf(request, lines, own)
      if (head !== undefined) return take().send(request, head)
      const given = request.fields.filter(([name]) => !isOwn(name))
      return other.request(withChanges(request, { fields: [...given, ...own] }))
    },
    async close() {
      clearInterval(timer)
      for (const connection of all) connection.end()
      await other.close()
    },
  }
}

/** Undefined for one that is too long: undici names the error. */
function headOf({ method, path }: OriginRequest, lines: string, own: readonly Field[]): string | undefined {
  let text = `${method} ${path} HTTP/1.1\r\n${lines}`
  for (const [name, value] of own) text += `${name}: ${value}\r\n`
  return text.length < sendBytesMax ? `${text}\r\n` : undefined
}

const notInValue = /[^\t\x20-\x7e\x80-\xff]/

/** The text of the fields of visitors; undefined if one is not valid. The same array gives the same text. */
function fieldLines(isOwn: (name: string) => boolean): (fields: readonly Field[]) => string | undefined {
  const known = new WeakMap<readonly Field[], string>()
  return fields => {
    let text = known.get(fields)
    if (text !== undefined) return text
    text = ''
    for (const [name, value] of fields) {
      if (kindOfName(name) === 'malformed' || notInValue.test(value)) return undefined
      if (!isOwn(name)) text += `${name}: ${value}\r\n`
    }
    known.set(fields, text)
    return text
  }
}

interface Waiting {
  readonly request: OriginRequest
  resolve(outcome: OriginAnswer | OriginFailure): void
  reject(reason: unknown): void
}

interface Stream {
  readonly reader: BodyReader
  readonly queue: BodyQueue
  readonly ended: () => void
  unreadBytes: number
}

interface ConnectionEvents {
  idle(): void
  closed(): void
}

class Connection {
  readonly #socket: RuntimeSocket
  readonly #heads: ResponseHeads
  readonly #events: ConnectionEvents
  #waiting: Waiting | undefined
  /** The beginning of a head. */
  #rest: Buffer | undefined
  /** The stream of a response that did not arrive at once. */
  #stream: Stream | undefined
  /** The process closes the connection after this response. */
  #isLast = false
  /** When the last bytes were sent or received. */
  #activeAt = 0
  #hasEnded = false
  /** Whose signal may abort the request. Its listener costs more than all else here, so only a slow request has one. */
  #signal: AbortSignal | undefined

  constructor(socketPath: string, heads: ResponseHeads, events: ConnectionEvents) {
    this.#heads = heads
    this.#events = events
    this.#socket = openRuntimeSocket(socketPath, {
      data: bytes => this.#onData(bytes),
      closed: (what, wasOpen) => this.#fail(what, wasOpen ? 'broken' : 'down'),
    })
  }

  get isReusable(): boolean {
    return !this.#hasEnded && now() - this.#activeAt < reusableMs
  }

  send(request: OriginRequest, head: string): Promise<OriginAnswer | OriginFailure> {
    this.#activeAt = now()
    return new Promise((resolve, reject) => {
      this.#waiting = { request, resolve, reject }
      this.#socket.send(head)
    })
  }

  checkTimeouts({ headMs, idleMs }: Pick<RuntimeClientOptions, 'headMs' | 'idleMs'>): void {
    const silentMs = now() - this.#activeAt
    if (this.#waiting !== undefined) this.#watchSignal(this.#waiting.request)
    if (this.#waiting !== undefined && silentMs > headMs) {
      this.#waiting.resolve({ failure: 'silent', what: 'no response in time' })
      this.end()
    } else if (this.#stream?.unreadBytes === 0 && silentMs > idleMs) this.end()
    else if (this.#waiting === undefined && this.#stream === undefined && !this.isReusable) this.end()
  }

  end(): void {
    this.#fail('the connection was closed')
  }

  #watchSignal({ signal }: OriginRequest): void {
    if (this.#signal !== undefined) return
    this.#signal = signal
    if (signal.aborted) this.#onAbort()
    else signal.addEventListener('abort', this.#onAbort)
  }

  readonly #onAbort = (): void => {
    this.#waiting?.reject(this.#waiting.request.signal.reason)
    this.end()
  }

  #onData(bytes: Buffer): void {
    this.#activeAt = now()
    if (this.#stream !== undefined) this.#continue(this.#stream, bytes)
    else if (this.#waiting === undefined) this.end()
    else this.#readHead(this.#rest === undefined ? bytes : Buffer.concat([this.#rest, bytes]), this.#waiting)
  }

  #readHead(bytes: Buffer, waiting: Waiting): void {
    const head = this.#heads.parse(bytes, waiting.request.method)
    this.#rest = head === 'incomplete' ? bytes : undefined
    if (head === 'incomplete') return
    if (head === 'invalid') this.#fail('its response is not HTTP')
    else if (head.framing === bytes.length - head.end && head.status >= 200)
      this.#finish(head, bytes.subarray(head.end), waiting)
    else if (head.status >= 200) this.#readBody(head, bytes.subarray(head.end), waiting)
    else {
      if (head.status > 101) waiting.request.interim?.(head.status, head.fields)
      if (head.end < bytes.length) this.#readHead(bytes.subarray(head.end), waiting)
    }
  }

  /** The response is complete. */
  #finish({ status, fields, isLast }: ResponseHead, whole: Buffer, { resolve }: Waiting): void {
    this.#isLast = isLast
    this.#free()
    resolve({ status, fields, trailers: noTrailers, whole, body: new WholeBody(whole), ended: none })
  }

  #readBody(head: ResponseHead, bytes: Buffer, waiting: Waiting): void {
    const { status, fields, framing, isLast } = head
    const reader = new BodyReader(framing)
    const first = reader.read(bytes)
    if (first === 'invalid') this.#fail(wrongLength)
    else if (reader.hasEnded) this.#finish(head, Buffer.concat(first), waiting)
    else {
      this.#isLast = isLast
      this.#forget()
      const { promise: ended, resolve: end } = Promise.withResolvers<void>()
      const queue = new BodyQueue({
        consumed: bytes => this.#consumed(stream, bytes),
        abandoned: () => this.end(),
      })
      const stream: Stream = { reader, queue, ended: end, unreadBytes: 0 }
      this.#stream = stream
      this.#push(stream, first)
      waiting.resolve({ status, fields, trailers: noTrailers, body: queue.stream, ended })
    }
  }

  #continue(stream: Stream, bytes: Buffer): void {
    const parts = stream.reader.read(bytes)
    if (parts === 'invalid') {
      this.#fail(wrongLength)
      return
    }
    this.#push(stream, parts)
    if (!stream.reader.hasEnded) return
    this.#stream = undefined
    stream.queue.end()
    stream.ended()
    // What nobody has read yet does not delay the next response.
    this.#socket.resume()
    this.#free()
  }

  #push(stream: Stream, parts: readonly Buffer[]): void {
    for (const part of parts) {
      stream.unreadBytes += part.length
      stream.queue.push(part)
    }
    if (stream.unreadBytes > unreadBytesMax) this.#socket.pause()
  }

  #consumed(stream: Stream, bytes: number): void {
    stream.unreadBytes -= bytes
    if (this.#stream === stream && stream.unreadBytes <= unreadBytesMax / 2) this.#socket.resume()
  }

  /** The response has arrived, and the connection can be used again. */
  #free(): void {
    this.#forget()
    if (this.#isLast) this.end()
    else this.#events.idle()
  }

  #forget(): void {
    this.#signal?.removeEventListener('abort', this.#onAbort)
    this.#signal = undefined
    this.#waiting = undefined
  }

  #fail(what: string, failure: 'broken' | 'down' = 'broken'): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    const [waiting, stream] = [this.#waiting, this.#stream]
    this.#forget()
    this.#stream = undefined
    this.#socket.destroy()
    this.#events.closed()
    waiting?.resolve({ failure, what })
    if (stream === undefined) return
    if (stream.reader.endsWithConnection) stream.queue.end()
    else stream.queue.fail(new Fault('net/unreachable', `The function ended its response early: ${what}.`))
    stream.ended()
  }
}

/** Seldom read, because `whole` is there too. */
class WholeBody implements AsyncIterable<Uint8Array> {
  readonly #bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    yield this.#bytes
  }
}
