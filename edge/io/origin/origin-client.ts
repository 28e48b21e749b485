// The HTTP client for origins: undici's `dispatch`, whose callbacks become one response and a body that is read on
// demand. (docs/decisions: twice as fast as http-proxy, and a client that leaves ends its request.)
//
// It connects only to the configured host. HTTP/2 is used for gRPC and on request (http2-origin.ts). undici's parser
// rejects responses with two lengths, and this file checks again.

import type { Duplex } from 'node:stream'
import type { Dispatcher, Pool } from 'undici'
import { Fault } from '../../../base/fault.ts'
import {
  isGrpc,
  type Origin,
  type OriginAnswer,
  type OriginFailure,
  type OriginRequest,
} from '../../proxy/origin-messages.ts'
import { isCopyOrMove, withAbsoluteDestination } from '../../proxy/webdav-destination.ts'
import { noBody, noTrailers } from '../../semantics/body.ts'
import type { Field } from '../../semantics/message.ts'
import { fieldLines, fieldsFromRaw, hasField, withChanges } from '../../semantics/message.ts'
import { BodyQueue, type BodyQueueEvents } from '../body-queue.ts'
import type { Http2Origin } from './http2-origin.ts'
import { type ConnectorOptions, createConnector, failureOf } from './origin-connector.ts'
import { tunnelOver } from './websocket-tunnel.ts'

export interface OriginOptions extends ConnectorOptions {
  /** Scheme, host and port, nothing else. */
  readonly url: string
  /** The header of the response must arrive within this time. */
  readonly headMs: number
  /** A body may pause for this long. */
  readonly idleMs: number
}

/**
 * Loaded for the first request, or a moment before it: it takes 14 MiB of memory. All of undici would take
 * twice as much, and stop the thread that answers DNS for 0.2 s instead of 0.07 s.
 */
export async function loadClient(): Promise<typeof Pool> {
  const { default: Client } = await import('undici/lib/dispatcher/pool.js')
  return Client
}

export interface OriginClient extends Origin {
  /** Ends the requests in progress, or with 'finish' lets them finish. */
  close(requests?: 'finish'): Promise<void>
}

/** Throws Fault `config/invalid` for a URL with more than scheme, host and port. */
export function createOrigin(options: OriginOptions): OriginClient {
  const { headMs, idleMs, http2, tlsName } = options
  const url = originUrl(options.url)
  const open = async (): Promise<Pool> => {
    const Client = await loadClient()
    return new Client(url, {
      // Requests are limited in proxy/request-slots.ts, which knows long responses.
      connections: null,
      pipelining: 1,
      headersTimeout: headMs,
      bodyTimeout: idleMs,
      allowH2: false,
      connect: await createConnector(options, 'http/1.1'),
    })
  }
  const openHttp2 = async (): Promise<Http2Origin> => {
    const { Http2Origin } = await import('./http2-origin.ts')
    return new Http2Origin(url, await createConnector(options, 'h2'), options)
  }
  let opening: Promise<Pool> | undefined
  let pool: Pool | undefined
  let multiplexed: Promise<Http2Origin> | undefined
  return {
    name: url,
    request(given) {
      const request = isCopyOrMove(given.method)
        ? withChanges(given, { fields: withAbsoluteDestination(given.fields, url) })
        : given
      if (http2 ? request.upgrade === undefined : request.body !== undefined && isGrpc(request.fields))
        return (multiplexed ??= openHttp2()).then(origin => origin.request(request))
      if (pool !== undefined) return send(pool, request, idleMs, tlsName)
      return (opening ??= open()).then(opened => send((pool = opened), request, idleMs, tlsName))
    },
    async close(requests) {
      // Unused connections of HTTP/2 close by themselves.
      if (requests === 'finish') return (await opening)?.close()
      ;(await multiplexed)?.close()
      await (await opening)?.destroy()
    },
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

/** Without `servername`, undici takes it from Host, and reconnects whenever that changes. */
function send(
  pool: Pool,
  request: OriginRequest,
  idleMs: number,
  servername: string | undefined,
): Promise<OriginAnswer | OriginFailure> {
  const { method, path, fields, body, upgrade, signal } = request
  if (signal.aborted) return Promise.reject(signal.reason)
  const headers: string[] = []
  for (const field of fields) headers.push(field[0], field[1])
  const receiver = new ResponseReceiver(request, idleMs)
  // The types allow only streams, but undici accepts any async iterable as a body.
  const sent = (body ?? null) as NonNullable<Dispatcher.DispatchOptions['body']> | null
  const options = { method, path, headers, body: sent, upgrade: upgrade ?? null, servername }
  pool.dispatch(options, receiver)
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

/** RFC 9112 §6.3: with two different lengths, or a length and a transfer coding, it may be two responses. */
function hasAmbiguousLength(fields: readonly Field[]): boolean {
  const lengths = fieldLines(fields, 'content-length')
  if (lengths.some(length => length !== lengths[0] || !/^\d{1,15}$/.test(length))) return true
  return lengths.length > 0 && hasField(fields, 'transfer-encoding')
}

function fieldsOf(raw: Dispatcher.DispatchController['rawHeaders']): Field[] {
  return Array.isArray(raw) ? fieldsFromRaw(raw) : []
}
