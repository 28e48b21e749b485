// HTTP/2 requests on one connection, with the limits and errors of base/io/http-client.ts.

import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2'
import type { TLSSocket } from 'node:tls'
import type { HttpRequestOptions, HttpResponse } from '../http-client.ts'

/** Below the keep-alive timeout of a crowded edge, so that it does not close the connection as a request is sent. */
const idleMs = 10_000
/** The largest block arrives without waiting for a window update. */
const streamWindowBytes = 2 * 1024 * 1024
const windowBytes = 16 * 1024 * 1024
/** Unsent bodies count against this limit, above which Node.js resets streams. Its default is 10. */
const sessionMegabytesMax = 64

export class Http2Client {
  readonly #session: ClientHttp2Session
  readonly #socket: TLSSocket
  #streams = 0
  #isRetired = false
  /** By the system clock, because timers stop while a laptop sleeps. */
  #usedAt = Date.now()
  #idleTimer: NodeJS.Timeout | undefined

  constructor(socket: TLSSocket) {
    this.#socket = socket
    this.#session = connect('https://edge', {
      createConnection: () => socket,
      maxSessionMemory: sessionMegabytesMax,
      settings: { enablePush: false, initialWindowSize: streamWindowBytes },
    })
    this.#session.setLocalWindowSize(windowBytes)
    // Each open stream gets the error too.
    this.#session.on('error', () => {})
    this.#becomeIdle()
  }

  get isUsable(): boolean {
    if (this.#isRetired || this.#session.closed || this.#session.destroyed) return false
    return this.#streams > 0 || Math.abs(Date.now() - this.#usedAt) < idleMs
  }

  /** Number of requests that are under way. */
  get streams(): number {
    return this.#streams
  }

  /** Accepts no more requests, and closes the connection after the last response. */
  retire(): void {
    this.#isRetired = true
    if (this.#streams === 0) this.#becomeIdle()
  }

  /** Only the signal limits the time. Returns undefined if the server did not begin the request (RFC 9113 §8.7). */
  async request(
    origin: string,
    target: string,
    options: HttpRequestOptions,
  ): Promise<HttpResponse | undefined> {
    const { method = 'GET', body = '', signal } = options
    const url = new URL(origin + target)
    const { host = url.host, ...headers } = options.headers ?? {}
    signal?.throwIfAborted()
    const stream = this.#session.request(
      {
        ':method': method,
        ':authority': host,
        ':path': url.pathname + url.search,
        ...headers,
        ...(body.length > 0 && { 'content-length': Buffer.byteLength(body) }),
      },
      { endStream: body.length === 0 },
    )
    if (body.length > 0) stream.end(body)
    this.#streams++
    clearTimeout(this.#idleTimer)
    this.#session.ref()
    try {
      const response = await responseTo(stream, options)
      return response && { ...response, receivedBytes: this.#socket.bytesRead }
    } finally {
      if (!stream.closed && !stream.destroyed) stream.close(constants.NGHTTP2_CANCEL)
      if (--this.#streams === 0) this.#becomeIdle()
    }
  }

  #becomeIdle(): void {
    clearTimeout(this.#idleTimer)
    this.#session.unref()
    this.#usedAt = Date.now()
    if (this.#isRetired) this.#session.destroy()
    else this.#idleTimer = setTimeout(() => this.retire(), idleMs).unref()
  }
}

type Response = Omit<HttpResponse, 'receivedBytes'>

function responseTo(stream: ClientHttp2Stream, { bytesMax, onHead, onChunk, signal }: HttpRequestOptions) {
  const { promise, resolve, reject } = Promise.withResolvers<Response | undefined>()
  const onAbort = (): void => reject(signal!.reason)
  signal?.addEventListener('abort', onAbort)
  stream.on('error', error => {
    if (stream.rstCode === constants.NGHTTP2_REFUSED_STREAM) resolve(undefined)
    else reject(error)
  })
  stream.on('close', () => reject(new Error('the connection closed before the end of the response')))
  stream.on('response', ({ ':status': status = 0, ...headers }) => {
    const chunks: Buffer[] = []
    let bytes = 0
    onHead?.(status, headers)
    if (Number(headers['content-length'] ?? 0) > bytesMax) resolve({ status, headers, body: undefined })
    stream.on('data', (chunk: Buffer) => {
      bytes += chunk.length
      if (bytes > bytesMax) resolve({ status, headers, body: undefined })
      else if (onChunk && status === 200) onChunk(chunk)
      else chunks.push(chunk)
    })
    stream.on('end', () => {
      // Node.js also ends a stream that was cancelled or has lost its connection.
      if (!stream.rstCode) resolve({ status, headers, body: Buffer.concat(chunks) })
    })
  })
  return promise.finally(() => signal?.removeEventListener('abort', onAbort))
}
