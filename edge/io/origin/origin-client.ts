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
import type { Field } from '../../semantics/message.ts'
import { BodyQueue } from '../body-queue.ts'
import { type Guard, literalOf, lookupBy, NotPublic, notPublic } from './public-address.ts'
import { tunnelOver } from './websocket-tunnel.ts'

export interface OriginOptions {
  /** Scheme, host and port, nothing else. */
  readonly url: string
  readonly connectMs: number
  /** Until the header of the response arrives. */
  readonly headMs: number
  /** Between two chunks of a body. */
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
  // For an IP address, the look-up function is not called.
  const literal = guard && literalOf(hostname)
  const open = async (): Promise<Pool> => {
    const Client = await loadClient()
    return new Client(url, {
      // Requests are limited in proxy/request-slots.ts, which knows long responses.
      connections: null,
      pipelining: 1,
      headersTimeout: headMs,
      bodyTimeout: idleMs,
      allowH2: false,
      connect:
        connect === undefined
          ? {
              timeout: connectMs,
              ...(guard && { lookup: lookupBy(guard) }),
              ...(ca !== undefined && { ca }),
              ...(socketPath !== undefined && { socketPath }),
            }
          : (_, done) =>
              void connect().then(
                socket => done(null, socket as Socket),
                error => done(error, null),
              ),
    })
  }
  let pool: Promise<Pool> | undefined
  return {
    name: url,
    async request(request) {
      if (literal !== undefined && !guard!.permits(literal)) return { failure: 'refused', what: notPublic }
      return send(await (pool ??= open()), request, idleMs)
    },
    close: async () => (await pool)?.destroy(),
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

/** Received bytes that nobody has read, before the origin has to wait. */
const unreadBytesMax = 256 * 1024

/** A response body; the origin waits while much of it is unread. */
function createBody(controller: () => Dispatcher.DispatchController | undefined): {
  readonly queue: BodyQueue
  push(chunk: Uint8Array): void
} {
  let unreadBytes = 0
  const queue = new BodyQueue({
    consumed(bytes) {
      unreadBytes -= bytes
      if (unreadBytes <= unreadBytesMax / 2) controller()?.resume()
    },
    abandoned: () => controller()?.abort(new Error('the response is no longer needed')),
  })
  return {
    queue,
    push(chunk) {
      unreadBytes += chunk.length
      queue.push(chunk)
      if (unreadBytes > unreadBytesMax) controller()?.pause()
    },
  }
}

function send(pool: Pool, request: OriginRequest, idleMs: number): Promise<OriginAnswer | OriginFailure> {
  const { method, path, fields, body, upgrade, signal, interim } = request
  const result = Promise.withResolvers<OriginAnswer | OriginFailure>()
  const received = createBody(() => control)
  const ended = Promise.withResolvers<void>()
  let trailers: readonly Field[] = []
  let hasResponse = false
  let connected = false
  let control: Dispatcher.DispatchController | undefined
  const onAbort = (): void => {
    control?.abort(signal.reason)
    result.reject(signal.reason)
  }
  if (signal.aborted) return Promise.reject(signal.reason)
  signal.addEventListener('abort', onAbort, { once: true })
  const settled = (): void => signal.removeEventListener('abort', onAbort)
  const handler: Dispatcher.DispatchHandler = {
    onRequestStart(controller) {
      connected = true
      control = controller
      if (signal.aborted) controller.abort(signal.reason)
    },
    onResponseStart(controller, status) {
      if (status < 200) {
        if (status > 101) interim?.(status, fieldsOf(controller.rawHeaders))
        return
      }
      hasResponse = true
      const responseFields = fieldsOf(controller.rawHeaders)
      if (hasAmbiguousLength(responseFields)) {
        result.resolve({ failure: 'malformed', what: 'its response has two lengths' })
        controller.abort(new Error('two lengths'))
        return
      }
      result.resolve({
        status,
        fields: responseFields,
        body: received.queue.stream,
        trailers: () => trailers,
        ended: ended.promise,
      })
    },
    onResponseData: (_controller, chunk) => received.push(chunk),
    onResponseEnd(controller) {
      settled()
      trailers = fieldsOf(controller.rawTrailers)
      received.queue.end()
      ended.resolve()
    },
    onResponseError(_controller, error) {
      settled()
      received.queue.fail(
        new Fault('net/unreachable', `The origin ended its response early: ${error.message}.`, {
          cause: error,
        }),
      )
      ended.resolve()
      if (!hasResponse) result.resolve(failureOf(error, connected))
    },
    onRequestUpgrade(controller, status, _headers, socket: Duplex) {
      settled()
      socket.once('close', ended.resolve)
      const fields = fieldsOf(controller.rawHeaders)
      result.resolve({
        ...switched(status, fields),
        tunnel: tunnelOver(socket, idleMs),
        ended: ended.promise,
      })
    },
  }
  // The types allow only streams, but undici accepts any async iterable as a body.
  const sent = (body ?? null) as NonNullable<Dispatcher.DispatchOptions['body']> | null
  pool.dispatch({ method, path, headers: fields.flat(), body: sent, upgrade: upgrade ?? null }, handler)
  return result.promise
}

const switched = (status: number, fields: readonly Field[]): Omit<OriginAnswer, 'ended'> => ({
  status,
  fields,
  body: (async function* () {})(),
  trailers: () => [],
})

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
  const all = (name: string): string[] =>
    fields.filter(([key]) => key.toLowerCase() === name).map(([, value]) => value)
  const lengths = all('content-length')
  if (lengths.some(length => !/^\d{1,15}$/.test(length)) || new Set(lengths).size > 1) return true
  return lengths.length > 0 && all('transfer-encoding').length > 0
}

function fieldsOf(raw: Dispatcher.DispatchController['rawHeaders']): Field[] {
  if (!Array.isArray(raw)) return []
  const fields: Field[] = []
  const text = (part: Buffer | string): string => (typeof part === 'string' ? part : part.toString('latin1'))
  for (let i = 0; i + 1 < raw.length; i += 2) fields.push([text(raw[i]!), text(raw[i + 1]!)])
  return fields
}
