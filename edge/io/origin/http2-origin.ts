// The HTTP/2 client for origins, with trailers and with streams in both directions, as gRPC needs them.
//
// It uses node:http2. A connection takes as many requests as its server allows; further ones open another connection.
// After GOAWAY, running requests finish and new ones use a new connection. Without TLS, HTTP/2 is spoken from the first
// byte (RFC 9113 §3.3).

import { once } from 'node:events'
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2'
import { Fault } from '../../../base/fault.ts'
import { headBytesMax, ordinaryHeadBytesMax, relayedHeadBytesMax } from '../../../base/limits/head-sizes.ts'
import { hasConnectionLogin } from '../../proxy/connection-login.ts'
import type { OriginFailure, OriginRequest, Outcome } from '../../proxy/origin-messages.ts'
import { type Field, fieldsFromRaw, fieldValue } from '../../semantics/message.ts'
import { BodyQueue, type BodyQueueEvents } from '../body-queue.ts'
import { firstWindowBytes, StreamWindows } from './http2-stream-windows.ts'
import { type Connector, failureOf, type Opened, ProtocolMissing } from './origin-connector.ts'
import type { Timeouts } from './origin-exchange.ts'

interface Connection {
  readonly session: Promise<ClientHttp2Session>
  isCurrent?: Opened['isCurrent']
  windows?: StreamWindows
  streams: number
  streamsMax: number
  idleTimer: NodeJS.Timeout | undefined
}

/** RFC 9113 §6.5.2 recommends that servers allow at least this many. */
const streamsAssumed = 100
const streamsMax = 1000
/** Unread bytes of a response at which backpressure starts. */
const unreadBytesMax = 256 * 1024
const windowBytes = 16 * 1024 * 1024
const unusedMs = 30_000
const fieldsMax = 1000
const sessionOptions = {
  // RFC 9113 §6.5.2 counts 32 bytes more for each field.
  settings: {
    enablePush: false,
    initialWindowSize: firstWindowBytes,
    maxHeaderListSize: headBytesMax + 32 * fieldsMax,
  },
  maxHeaderListPairs: fieldsMax,
  maxSendHeaderBlockLength: relayedHeadBytesMax,
}

export class Http2Origin {
  readonly #url: URL
  readonly #connector: Connector
  readonly #timeouts: Timeouts
  /** Connections that accept new requests. */
  readonly #usable = new Set<Connection>()
  readonly #sessions = new Set<ClientHttp2Session>()

  constructor(connector: Connector, timeouts: Timeouts) {
    this.#url = connector.url
    this.#connector = connector
    this.#timeouts = timeouts
  }

  async request(request: OriginRequest): Promise<Outcome> {
    const checking = this.#connector.addresses.check()
    if (checking !== undefined) await checking
    for (const one of this.#usable) if (one.isCurrent?.() === false) this.#retire(one)
    const isShared = !hasConnectionLogin(request.fields) && !hasLargeHead(request)
    const open = isShared ? [...this.#usable].find(one => one.streams < one.streamsMax) : undefined
    const connection = open ?? this.#connect()
    if (isShared) this.#usable.add(connection)
    connection.streams++
    clearTimeout(connection.idleTimer)
    const leave = (): void => {
      if (!isShared) this.#retire(connection)
      else if (--connection.streams === 0)
        connection.idleTimer = setTimeout(() => this.#retire(connection), unusedMs).unref()
    }
    const withRetry = (failure: OriginFailure): OriginFailure =>
      open !== undefined && failure.failure === 'broken' ? { ...failure, isWorthRetry: true } : failure
    let session: ClientHttp2Session | undefined
    let exchange: Exchange
    const connectingSince = connection.isCurrent === undefined ? performance.now() : undefined
    try {
      const opened = await connection.session
      session = opened
      request.signal.throwIfAborted()
      exchange = new Exchange(
        opened,
        headOf(this.#url, request),
        request,
        this.#timeouts,
        connection.windows!,
      )
    } catch (error) {
      leave()
      request.signal.throwIfAborted()
      return withRetry(failureOf(error as Error, session !== undefined))
    }
    const connectMs = connectingSince && performance.now() - connectingSince
    void exchange.ended.then(leave)
    const outcome = await exchange.outcome
    // The connection may be dead without either side having said so.
    if ('failure' in outcome && outcome.failure === 'silent') this.#retire(connection)
    return 'failure' in outcome ? withRetry(outcome) : { ...outcome, connectMs }
  }

  close(): void {
    for (const session of this.#sessions) session.destroy()
  }

  #connect(): Connection {
    const forget = (): void => void this.#usable.delete(connection)
    const session = this.#openSocket().then(({ socket, isCurrent }) => {
      connection.isCurrent = isCurrent
      const opened = connect(this.#url, { createConnection: () => socket, ...sessionOptions })
      connection.windows = new StreamWindows(opened)
      this.#sessions.add(opened)
      opened.on('error', forget).once('goaway', forget)
      opened.once('close', () => {
        forget()
        this.#sessions.delete(opened)
      })
      opened.once('connect', () => opened.destroyed || opened.setLocalWindowSize(windowBytes))
      opened.on('remoteSettings', ({ maxConcurrentStreams = streamsMax }) => {
        connection.streamsMax = Math.min(streamsMax, maxConcurrentStreams)
      })
      return opened
    })
    session.catch(forget)
    const connection: Connection = { session, streams: 0, streamsMax: streamsAssumed, idleTimer: undefined }
    return connection
  }

  async #openSocket(): Promise<Opened> {
    const opened = await this.#connector.open('h2', this.#connector.serverName(this.#url.host))
    const { socket } = opened
    if (!('alpnProtocol' in socket) || socket.alpnProtocol === 'h2') return opened
    socket.destroy()
    throw new ProtocolMissing('it does not offer HTTP/2')
  }

  /** Stops using a connection for new requests, and lets the running ones finish. */
  #retire(connection: Connection): void {
    this.#usable.delete(connection)
    connection.session.then(
      session => session.close(),
      () => {},
    )
  }
}

/** Some servers answer a head above their limit by closing the connection, which would end other visitors' requests. */
function hasLargeHead({ path, fields }: OriginRequest): boolean {
  let bytes = path.length
  for (const [name, value] of fields) bytes += name.length + value.length
  return bytes > ordinaryHeadBytesMax
}

/** node:http2 refuses a second line of many fields. */
function headOf(url: URL, { method, path, fields }: OriginRequest): Record<string, string> {
  const head: Record<string, string> = Object.create(null)
  head[':method'] = method
  head[':path'] = path
  head[':scheme'] = url.protocol.slice(0, -1)
  head[':authority'] = fieldValue(fields, 'host') ?? url.host
  for (const [field, value] of fields) {
    const name = field.toLowerCase()
    const before = head[name]
    if (name !== 'host')
      head[name] = before === undefined ? value : `${before}${name === 'cookie' ? ';' : ','} ${value}`
  }
  return head
}

/** One request with its response. */
class Exchange implements BodyQueueEvents {
  readonly #result = Promise.withResolvers<Outcome>()
  readonly #end = Promise.withResolvers<void>()
  readonly outcome = this.#result.promise
  readonly ended = this.#end.promise
  readonly #stream: ClientHttp2Stream
  readonly #body = new BodyQueue(this)
  /** Aborting resets the stream. Closing it would first mark an incomplete upload as complete. */
  readonly #reset = new AbortController()
  readonly #countConsumed: (bytes: number) => void
  #trailers: readonly Field[] | undefined
  #missingBytes = Number.NaN
  #unreadBytes = 0

  constructor(
    session: ClientHttp2Session,
    head: Record<string, string>,
    request: OriginRequest,
    times: Timeouts,
    windows: StreamWindows,
  ) {
    const { body, signal } = request
    const stream = session.request(head, { endStream: body === undefined, signal: this.#reset.signal })
    this.#stream = stream
    this.#countConsumed = windows.open(this.ended)
    const leave = (): void => {
      this.#result.reject(signal.reason)
      this.#fail('the client disconnected')
    }
    signal.addEventListener('abort', leave)
    const silence = (): void => {
      this.#result.resolve({ failure: 'silent', what: 'no response in time' })
      this.#fail('it timed out')
    }
    // An upload or a gRPC stream may go on for long before the response begins.
    stream.setTimeout(body === undefined ? times.headMs : times.idleMs, silence)
    stream.on('headers', (interim, _flags, raw: string[]) =>
      request.interim?.(Number(interim[':status']), fieldsOf(raw)),
    )
    stream.once('response', (response, flags, raw: string[]) => {
      stream.setTimeout(times.idleMs)
      this.#begin(
        Number(response[':status']),
        fieldsOf(raw),
        (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0,
      )
    })
    stream.once('trailers', (_trailers, _flags, raw: string[]) => {
      this.#trailers = fieldsOf(raw)
    })
    stream.on('data', (chunk: Buffer) => this.#receive(chunk))
    stream.once('end', () => this.#finish())
    stream.on('error', error => this.#fail(error.message))
    stream.once('close', () => {
      signal.removeEventListener('abort', leave)
      this.#fail('it closed the stream')
      this.#end.resolve()
    })
    if (body !== undefined) this.#upload(body).catch(() => this.#fail('the request was incomplete'))
  }

  consumed(bytes: number): void {
    this.#unreadBytes -= bytes
    this.#countConsumed(bytes)
    if (this.#unreadBytes <= unreadBytesMax / 2) this.#stream.resume()
  }

  abandoned(): void {
    this.#reset.abort()
  }

  async #upload(body: AsyncIterable<Uint8Array>): Promise<void> {
    const stream = this.#stream
    for await (const chunk of body) {
      if (!stream.writable) return
      if (!stream.write(chunk)) await Promise.race([once(stream, 'drain').catch(() => {}), this.ended])
    }
    if (stream.writable) stream.end()
  }

  #begin(status: number, fields: readonly Field[], isEmpty: boolean): void {
    const body = this.#body
    this.#missingBytes = isEmpty ? 0 : Number(fieldValue(fields, 'content-length'))
    // gRPC sends an error as a header that ends the stream, and its clients expect exactly that.
    const whole = isEmpty ? new Uint8Array(0) : undefined
    this.#result.resolve({
      status,
      fields,
      body: body.stream,
      whole,
      trailers: () => body.trailers,
      ended: this.ended,
    })
  }

  #receive(chunk: Buffer): void {
    this.#missingBytes -= chunk.length
    this.#unreadBytes += chunk.length
    this.#body.push(chunk)
    if (this.#unreadBytes > unreadBytesMax) this.#stream.pause()
  }

  /** node:http2 also ends the data of a stream that was reset. */
  #finish(): void {
    const hasAll = this.#missingBytes === 0 || this.#trailers !== undefined
    if (hasAll || (!this.#stream.rstCode && !(this.#missingBytes > 0))) this.#body.end(this.#trailers)
    // The response is over, so the rest of an upload is not needed.
    this.#fail('it reset the stream')
  }

  /** Has no effect on what is complete already. */
  #fail(what: string): void {
    this.#result.resolve({ failure: 'broken', what })
    this.#body.fail(new Fault('net/unreachable', `The origin ended its response early: ${what}.`))
    if (!this.#stream.closed) this.#reset.abort()
  }
}

const fieldsOf = (raw: readonly string[]): Field[] => fieldsFromRaw(raw).filter(([name]) => name[0] !== ':')
