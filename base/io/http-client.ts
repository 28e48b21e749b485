// An HTTP/1.1 client for requests whose whole response is needed: bounded in bytes, connections and time.
//
// It uses Node's own client with an agent. An edge sends small requests for as long as it runs, and undici's `request`
// costs it 24 MB of memory, `fetch` 15, `node:http` 2.5. Errors are plain, so that the caller can describe them.
// Nothing is retried, and no redirect is followed.

import type { Agent, AgentOptions, ClientRequest, ClientRequestArgs, IncomingHttpHeaders } from 'node:http'
import * as https from 'node:https'
import { isIPv6, type LookupFunction, Socket } from 'node:net'
import type { Duplex, Writable } from 'node:stream'
import { createKeyedSemaphore } from '../concurrency/keyed-semaphore.ts'
import { headBytesMax } from '../limits/head-sizes.ts'
import { TransientMap } from '../transient-map.ts'
import { ClosedConnections } from './closed-connections.ts'
import type { ResolveHost } from './host-addresses.ts'
import { openTcp, proxyFor, startTls } from './https-proxy.ts'
import { http } from './node-http.ts'
import { type Guard, literalOf, lookupBy, NotPublic } from './public-address.ts'
import { expectTickets } from './session-tickets.ts'

export interface HttpClientOptions {
  /** Maximum connections per origin. Further requests wait for a free one. */
  readonly connectionsMax: number
  /** CA certificates (PEM) to trust instead of those built into Node.js. */
  readonly authorities?: string
  /** IP address to connect to, regardless of the URL's host. */
  readonly address?: string
  /** Filter for the addresses that the client may connect to. Use it for untrusted URLs. */
  readonly guard?: Guard
  /** Finds the addresses of hosts in place of the system. */
  readonly resolveHost?: ResolveHost | undefined
  /** Connections are opened from this IP address. By default the kernel chooses. */
  readonly localAddress?: string | undefined
  /** How long to keep an idle connection; by default until the server closes it. */
  readonly idleConnectionMs?: number
}

/** An absent limit does not apply. */
export interface HttpRequestOptions {
  readonly method?: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE'
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array
  /** Stream to use instead of a connection. Closed by the request. */
  readonly stream?: Duplex | undefined
  /** Opens a stream in place of a connection. It is kept for later requests to the same origin that have `connect`. */
  readonly connect?: () => Promise<Duplex>
  /** The name under which the streams of `connect` are kept apart from others to the same origin. */
  readonly pool?: string
  /** Maximum size of the response body. */
  readonly bytesMax: number
  readonly connectMs?: number
  /** Timeout from connecting to the first response byte, and between chunks. */
  readonly idleMs?: number
  /** Timeout from the call to the last byte, including the wait for a connection. */
  readonly totalMs?: number
  readonly signal?: AbortSignal | undefined
  /** Called before the body of the response is read. */
  readonly onHead?: (status: number, headers: IncomingHttpHeaders) => void
  /** Receives the body of a response with status 200 as it arrives; `body` of the response is then empty. */
  readonly onChunk?: (chunk: Buffer) => void
  /** Like `onChunk`, but the returned stream sets the pace. After a failure, the caller destroys that stream. */
  readonly pipeTo?: (headers: IncomingHttpHeaders) => Writable
}

/** Thrown when a request exceeds `totalMs`. */
export class DeadlineError extends Error {}

export interface HttpResponse {
  readonly status: number
  /** Names are in lower case, and Node.js has joined repeated fields. */
  readonly headers: IncomingHttpHeaders
  /** Undefined if the body exceeded `bytesMax`, in which case the connection is closed. */
  readonly body: Buffer | undefined
  /** Includes earlier responses on the same connection. */
  readonly receivedBytes: number
}

export interface HttpClient {
  /** Rejects with an Error if there is no whole response: an abort, a time limit, or an error of the socket. */
  request(url: string, options: HttpRequestOptions): Promise<HttpResponse>
  /** Also aborts requests in progress. */
  close(): void
}

/** Reads Retry-After (RFC 9110 section 10.2.3), which may also name a date. */
export function retryAfterMs({ headers }: HttpResponse): number | undefined {
  const value = headers['retry-after'] ?? ''
  const ms = /^\d{1,9}$/.test(value) ? 1000 * Number(value) : Date.parse(value) - Date.now()
  return ms >= 0 ? ms : undefined
}

export function createHttpClient(options: HttpClientOptions): HttpClient {
  const { connectionsMax, idleConnectionMs, authorities, address, guard, resolveHost, localAddress } = options
  // An agent keeps the connections of each origin apart, but supports only one scheme.
  const pool = {
    keepAlive: true,
    maxSockets: connectionsMax,
    ...(localAddress !== undefined && { localAddress }),
    // Node.js would send a TCP keep-alive packet every second, although the connection ends soon anyway.
    ...(idleConnectionMs && { timeout: idleConnectionMs, keepAliveMsecs: Math.max(1000, idleConnectionMs) }),
    ...(resolveHost !== undefined && { lookup: lookupBy({ resolve: resolveHost, permits: () => true }) }),
    ...(guard !== undefined && { lookup: lookupBy(guard) }),
    ...(address !== undefined && { lookup: lookupOf(address) }),
  }
  const plain = { request: http.request, agent: new http.Agent(pool) }
  const secure = {
    request: https.request,
    agent: new https.Agent({ ...pool, ...(authorities && { ca: authorities }) }),
  }
  if ((address ?? guard ?? localAddress) === undefined) honourProxy(secure.agent)
  const streams = streamAgent(pool)
  const agents = [plain.agent, streams, secure.agent]
  const closedConnections = new ClosedConnections(agents)
  const running = new TransientMap<number, ClientRequest>()
  let requests = 0
  let closings = 0
  return {
    async request(url, requestOptions) {
      // For an IP address, the look-up function is not called.
      const literal = guard && literalOf(new URL(url).hostname)
      if (literal !== undefined && !guard?.permits(literal)) throw new NotPublic()
      const { request: send, agent } = url.startsWith('https:') ? secure : plain
      const { method = 'GET', headers = {}, stream, connect } = requestOptions
      const pooled =
        connect === undefined ? { agent } : { agent: streams, connect, pool: requestOptions.pool }
      const way = stream === undefined ? pooled : { createConnection: () => expectTickets(stream) }
      const closingsBefore = closings
      const dropping = stream ? undefined : closedConnections.drop()
      if (dropping) await dropping
      if (closings > closingsBefore) throw clientClosed()
      const request = send(url, { method, headers, maxHeaderSize: headBytesMax, ...way })
      const id = requests++
      running.set(id, request)
      try {
        return await responseTo(request, requestOptions)
      } finally {
        running.delete(id)
        stream?.destroy()
      }
    },
    close() {
      closings++
      for (const request of running.values()) request.destroy(clientClosed())
      for (const agent of agents) agent.destroy()
    },
  }
}

const clientClosed = (): Error => new Error('the HTTP client was closed')

const proxyMs = 20_000

function honourProxy(agent: https.Agent): void {
  const direct = agent.createConnection.bind(agent)
  Object.assign(agent, {
    createConnection(
      options: { host: string; port: number },
      done: (error: unknown, stream?: Duplex) => void,
    ) {
      const host = options.host
      const port = Number(options.port)
      if (proxyFor(host, port) === undefined) return direct(options)
      const signal = AbortSignal.timeout(proxyMs)
      openTcp(host, port, signal)
        .then(socket => startTls(socket, options, signal))
        .then(socket => done(null, expectTickets(socket)), done)
      return undefined
    },
  })
}

/** Socket methods that an agent calls on a kept-alive connection. */
const socketMethods = { setKeepAlive() {}, ref() {}, unref() {} }

/** Keeps the streams that the option `connect` of its requests opens. */
function streamAgent(options: AgentOptions & { maxSockets: number }): Agent {
  const agent = new http.Agent(options) as Agent & {
    addRequest(request: ClientRequest, target: ClientRequestArgs): void
  }
  const add = agent.addRequest.bind(agent)
  const places = createKeyedSemaphore({ takenMax: options.maxSockets, waitingMax: Number.POSITIVE_INFINITY })
  return Object.assign(agent, {
    // An agent counts a stream only once it is open, so each request of a burst would begin a handshake.
    async addRequest(request: ClientRequest, target: ClientRequestArgs) {
      const release = (await places.take(agent.getName(target), new AbortController().signal))!
      if (request.destroyed) release()
      else add(request.once('close', release), target)
    },
    getName: ({ host, port, pool }: ClientRequestArgs & { pool?: string } = {}) => `${host} ${port} ${pool}`,
    createConnection({ connect }: HttpRequestOptions, done: (error: unknown, stream?: Duplex) => void) {
      new Promise<Duplex>(resolve => resolve(connect!())).then(
        stream =>
          done(null, stream instanceof Socket ? expectTickets(stream) : Object.assign(stream, socketMethods)),
        done,
      )
    },
  })
}

/** Answers every look-up with `address`, in the form that the caller wants. */
function lookupOf(address: string): LookupFunction {
  const family = isIPv6(address) ? 6 : 4
  return (_host, options, callback) => {
    if (options.all === true) callback(null, [{ address, family }])
    else callback(null, address, family)
  }
}

/** Sends the body here, so that no event of the request is missed. */
function responseTo(request: ClientRequest, options: HttpRequestOptions): Promise<HttpResponse> {
  const { body, bytesMax, connectMs, idleMs, totalMs, signal, onHead, onChunk, pipeTo } = options
  return new Promise<HttpResponse>((resolve, reject) => {
    const timers: Partial<Record<'total' | 'next', NodeJS.Timeout>> = {}
    const limit = (timer: 'total' | 'next', ms: number | undefined, missing: string): void => {
      clearTimeout(timers[timer])
      const Timeout = timer === 'total' ? DeadlineError : Error
      if (ms !== undefined)
        timers[timer] = setTimeout(() => fail(new Timeout(`no ${missing} in ${ms} ms`)), ms)
    }
    const settle = (action: () => void): void => {
      clearTimeout(timers.total)
      clearTimeout(timers.next)
      signal?.removeEventListener('abort', onAbort)
      action()
    }
    const fail = (error: Error): void => {
      settle(() => reject(error))
      request.destroy()
    }
    // This listener and that of the response stay: a request that is destroyed during its response may emit errors
    // later.
    request.on('error', error => fail(withMessage(error)))
    request.on('upgrade', (_, socket) => {
      socket.destroy()
      fail(new Error('the server switched to another protocol'))
    })
    // If Node handled the signal, the caller would be notified one turn of the event loop later.
    const onAbort = (): void => fail(signal!.reason)
    if (signal?.aborted) return onAbort()
    signal?.addEventListener('abort', onAbort)
    limit('total', totalMs, 'complete response')
    request.on('socket', socket => {
      const connected = (): void => limit('next', idleMs, 'response')
      if (!socket.connecting) return connected()
      limit('next', connectMs, 'connection')
      socket.once('connect', connected)
    })
    request.on('response', response => {
      const { headers, socket } = response
      const status = response.statusCode!
      const chunks: Buffer[] = []
      let bytes = 0
      const result = (whole: Buffer | undefined): HttpResponse => {
        return { status, headers, body: whole, receivedBytes: socket.bytesRead }
      }
      const tooLong = (): void => {
        settle(() => resolve(result(undefined)))
        request.destroy()
      }
      onHead?.(status, headers)
      response.on('error', fail)
      response.on('end', () => settle(() => resolve(result(Buffer.concat(chunks)))))
      if (Number(headers['content-length'] ?? 0) > bytesMax) return tooLong()
      const isPiped = pipeTo !== undefined && status === 200
      if (isPiped) response.pipe(pipeTo(headers))
      response.on('data', (chunk: Buffer) => {
        timers.next?.refresh()
        bytes += chunk.length
        if (bytes > bytesMax) return tooLong()
        if (onChunk && status === 200) onChunk(chunk)
        else if (!isPiped) chunks.push(chunk)
      })
    })
    if (body instanceof Uint8Array && body.length > wholeBodyBytesMax) {
      request.setHeader('content-length', body.length)
      endInParts(request, body)
    } else request.end(body)
  })
}

/** If all addresses of a host fail, Node.js reports an AggregateError without a message. */
function withMessage(error: Error): Error {
  if (error instanceof AggregateError && error.message === '')
    error.message = error.errors
      .slice(0, 4)
      .map(({ message }: Error) => message)
      .join(', ')
  return error
}

const wholeBodyBytesMax = 1024 * 1024
const partBytes = 256 * 1024

/** TLS copies a whole write twice before it sends any of it. Parts stay in the processor's cache. */
function endInParts(request: ClientRequest, rest: Uint8Array): void {
  if (rest.length <= partBytes) request.end(rest)
  else
    request.write(rest.subarray(0, partBytes), error => {
      if (!error) endInParts(request, rest.subarray(partBytes))
    })
}
