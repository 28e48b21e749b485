// The HTTP client for origins: undici's `dispatch`, whose callbacks become one response and a body that is read on
// demand. (docs/decisions: twice as fast as http-proxy, and a client that leaves ends its request.)
//
// It uses HTTP/1.1 and connects only to the configured host: after a GOAWAY, an HTTP/2 session fails every request on
// it. undici's parser rejects responses with two lengths, and this file checks again.

import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Dispatcher, Pool } from 'undici'
import { Fault } from '../../../base/fault.ts'
import type { Origin, OriginAnswer, OriginFailure, OriginRequest } from '../../proxy/origin-messages.ts'
import { noBody, noTrailers } from '../../semantics/body.ts'
import type { Field } from '../../semantics/message.ts'
import { fieldLines, hasField } from '../../semantics/message.ts'
import { BodyQueue, type BodyQueueEvents } from '../body-queue.ts'
import { type Guard, literalOf, lookupBy, NotPublic } from './public-address.ts'
import { tunnelOver } from './websocket-tunnel.ts'

export interface OriginOptions {
  /** Scheme, host and port, nothing else. */
  readonly url: string
  readonly connectMs: number
  /** The header of the response must arrive within this time. */
  readonly headMs: number
  /** A body may pause for this long. */
  readonly idleMs: number
  /** Restricts the addresses of the origin. If absent, any address that the machine resolves is allowed. */
  readonly guard?: Guard
  /** Trusted certificates beside those of the machine, as PEM. */
  readonly ca?: string
  /** A Unix socket where the origin listens, whatever `url` says. */
  readonly socketPath?: string
  /** Opens each connection, whatever `url` says. */
  readonly connect?: () => Promise<Duplex>
}

/**
 * Loaded for the first request, or a moment before it: it takes 14 MiB of memory. All of undici would take
 * twice as much, and stop the thread that answers DNS for 0.2 s instead of 0.07 s.
 */
export async function loadClient(): Promise<typeof Pool> {
  const { default: Client } = await import('undici/lib/dispatcher/pool.js')
  return Client
}

/** Throws Fault `config/invalid` for a URL with more than scheme, host and port. */
export function createOrigin(options: OriginOptions): Origin & { close(): Promise<void> } {
  const { connectMs, headMs, idleMs, guard, ca, socketPath, connect } = options
  const url = originUrl(options.url)
  const { hostname } = new URL(url)
  const literal = guard && literalOf(hostname)
  const open = async (): Promise<Pool> => {
    const Client = await loadClient()
    const { default: buildConnector } = await import('undici/lib/core/connect.js')
    const connector = buildConnector({
      timeout: connectMs,
      allowH2: false,
      ...(guard && { lookup: lookupBy(guard) }),
      ...(ca !== undefined && { ca }),
      ...(socketPath !== undefined && { socketPath }),
    })
    return new Client(url, {
      // Requests are limited in proxy/request-slots.ts, which knows long responses.
      connections: null,
      pipelining: 1,
      headersTimeout: headMs,
      bodyTimeout: idleMs,
      allowH2: false,
      connect(to, done) {
        // For an IP address, the look-up function is not called.
        if (literal !== undefined && !guard!.permits(literal))
          queueMicrotask(() => done(new NotPublic(), null))
        else if (connect === undefined) connector(to, done)
        else
          connect().then(
            socket => done(null, socket as Socket),
            error => done(error, null),
          )
      },
    })
  }
  let opening: Promise<Pool> | undefined
  let pool: Pool | undefined
  return {
    name: url,
    request(request) {
      if (pool !== undefined) return send(pool, request, idleMs)
      return (opening ??= open()).then(opened => send((pool = opened), request, idleMs))
    },
    close: async () => (await opening)?.destroy(),
  }
}

function originUrl(text: string): string {
  const url = URL.parse(text)
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/`) {
    throw new Fault('config/invalid', `${text} is not the URL of an origin`, {
      hint: 'Use a scheme, a host and optionally a port, such as http://127.0.0.1:3000',
    })
  }
  return url.origin
}

/** The origin has to wait when nobody has read this many of its bytes. */
const unreadBytesMax = 256 * 1024

function send(pool: Pool, request: OriginRequest, idleMs: number): Promise<OriginAnswer | OriginFailure> {
  const { method, path, fields, body, upgrade, signal } = request
  if (signal.aborted) return Promise.reject(signal.reason)
  const headers: string[] = []
  for (const field of fields) headers.push(field[0], field[1])
  const receiver = new ResponseReceiver(request, idleMs)
  // The types allow only streams, but undici accepts any async iterable as a body.
  const sent = (body ?? null) as NonNullable<Dispatcher.DispatchOptions['body']> | null
  pool.dispatch({ method, path, headers, body: sent, upgrade: upgrade ?? null }, receiver)
  return receiver.result.promise
}

type Controller = Dispatcher.DispatchController

/** Turns the callbacks of undici into one response. The origin waits while much of the body is unread. */
class ResponseReceiver implements Dispatcher.DispatchHandler, BodyQueueEvents {
  readonly result = Promise.withResolvers<OriginAnswer | OriginFailure>()
  readonly #request: OriginRequest
  readonly #idleMs: number
  readonly #body = new BodyQueue(this)
  readonly #ended = Promise.withResolvers<void>()
  /** It is set once there is a connection. */
  #controller: Controller | undefined
  #answer: { -readonly [Key in keyof OriginAnswer]: OriginAnswer[Key] } | undefined
  #hasLength = false
  #unreadBytes = 0

  constructor(request: OriginRequest, idleMs: number) {
    this.#request = request
    this.#idleMs = idleMs
    request.signal.addEventListener('abort', this.#onAbort)
  }

  readonly #onAbort = (): void => {
    this.#controller?.abort(this.#request.signal.reason)
    this.result.reject(this.#request.signal.reason)
  }

  consumed(bytes: number): void {
    this.#unreadBytes -= bytes
    if (this.#unreadBytes <= unreadBytesMax / 2) this.#controller?.resume()
  }

  abandoned(): void {
    this.#controller?.abort(new Error('the response is no longer needed'))
  }

  onRequestStart(controller: Controller): void {
    this.#controller = controller
    if (this.#request.signal.aborted) controller.abort(this.#request.signal.reason)
  }

  onResponseStart(controller: Controller, status: number): void {
    const fields = fieldsOf(controller.rawHeaders)
    if (status < 200) {
      if (status > 101) this.#request.interim?.(status, fields)
      return
    }
    if (hasAmbiguousLength(fields)) {
      this.result.resolve({ failure: 'malformed', what: 'its response has two lengths' })
      controller.abort(new Error('two lengths'))
      return
    }
    const body = this.#body
    const ended = this.#ended.promise
    this.#hasLength = hasField(fields, 'content-length')
    this.#answer = {
      status,
      fields,
      body: body.stream,
      whole: undefined,
      trailers: () => body.trailers,
      ended,
    }
    this.result.resolve(this.#answer)
  }

  onResponseData(controller: Controller, chunk: Buffer): void {
    this.#unreadBytes += chunk.length
    this.#body.push(chunk)
    if (this.#unreadBytes > unreadBytesMax) controller.pause()
  }

  onResponseEnd(controller: Controller): void {
    this.#body.end(fieldsOf(controller.rawTrailers))
    // A small response ends in the same packet as it begins, before anybody has seen the answer.
    if (this.#hasLength) this.#answer!.whole = this.#body.whole
    this.#end()
  }

  onResponseError(_controller: Controller, error: Error): void {
    const what = `The origin ended its response early: ${error.message}.`
    this.#body.fail(new Fault('net/unreachable', what, { cause: error }))
    this.#end()
    this.result.resolve(failureOf(error, this.#controller !== undefined))
  }

  onRequestUpgrade(controller: Controller, status: number, _headers: unknown, socket: Duplex): void {
    this.#request.signal.removeEventListener('abort', this.#onAbort)
    socket.once('close', this.#ended.resolve)
    const [fields, tunnel] = [fieldsOf(controller.rawHeaders), tunnelOver(socket, this.#idleMs)]
    this.result.resolve({
      status,
      fields,
      body: noBody,
      trailers: noTrailers,
      tunnel,
      ended: this.#ended.promise,
    })
  }

  #end(): void {
    this.#request.signal.removeEventListener('abort', this.#onAbort)
    this.#ended.resolve()
  }
}

function failureOf(error: Error & { code?: string }, connected: boolean): OriginFailure {
  const what = error.message.toLowerCase().replace(/\.$/, '')
  if (error.code === 'UND_ERR_HEADERS_TIMEOUT') return { failure: 'silent', what: 'no response in time' }
  if (error instanceof NotPublic) return { failure: 'refused', what }
  if (!connected) return { failure: 'down', what }
  const malformed = error.name === 'HTTPParserError' || error.code === 'UND_ERR_HEADERS_OVERFLOW'
  return { failure: malformed ? 'malformed' : 'broken', what }
}

/** RFC 9112 §6.3: with two different lengths, or a length and a transfer coding, it may be two responses. */
function hasAmbiguousLength(fields: readonly Field[]): boolean {
  const lengths = fieldLines(fields, 'content-length')
  if (lengths.some(length => length !== lengths[0] || !/^\d{1,15}$/.test(length))) return true
  return lengths.length > 0 && hasField(fields, 'transfer-encoding')
}

function fieldsOf(raw: Dispatcher.DispatchController['rawHeaders']): Field[] {
  if (!Array.isArray(raw)) return []
  const fields: Field[] = []
  const text = (part: Buffer | string): string => (typeof part === 'string' ? part : part.toString('latin1'))
  for (let i = 0; i + 1 < raw.length; i += 2) fields.push([text(raw[i]!), text(raw[i + 1]!)])
  return fields
}
