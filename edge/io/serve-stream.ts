// Serves HTTP/1.1 on a stream that is no socket, such as one of the channel between edges.
//
// It uses the server of Node.js, which accepts any stream. The edge's own server needs the handles of sockets.

import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { Fault } from '../../base/fault.ts'
import { http } from '../../base/io/node-http.ts'
import { relayedHeadBytesMax } from '../../base/limits/head-sizes.ts'
import { noBody } from '../semantics/body.ts'
import type { Answer, Field, IngressRequest, IngressResponse } from '../semantics/message.ts'
import { fieldsFromRaw, isNamed } from '../semantics/message.ts'

/** The stream does not say who the client is, so the handler adds that. */
export type StreamRequest = Omit<IngressRequest, 'client' | 'secure'>
export type StreamHandler = (request: StreamRequest) => Answer

const keepAliveMs = 60_000
const idleMs = 600_000

export class StreamServer {
  readonly #server = http.createServer({
    keepAliveTimeout: keepAliveMs,
    maxHeaderSize: relayedHeadBytesMax,
    // An upgrade with a body is answered as a plain request (RFC 9110 §7.8).
    shouldUpgradeCallback: ({ headers }) =>
      headers['transfer-encoding'] === undefined && Number(headers['content-length'] ?? 0) === 0,
  })
  readonly #handlers = new WeakMap<Duplex, StreamHandler>()
  readonly #onBug: (error: unknown) => void

  constructor(onBug: (error: unknown) => void) {
    this.#onBug = onBug
    this.#server.timeout = idleMs
    this.#server.on('request', (request, response) => void this.#respond(request, response))
    this.#server.on('upgrade', (request, stream, head) => void this.#upgrade(request, stream, head))
  }

  serve(stream: Duplex, handler: StreamHandler): void {
    this.#handlers.set(stream, handler)
    this.#server.emit('connection', stream)
  }

  async #respond(request: IncomingMessage, out: ServerResponse): Promise<void> {
    const body = request.iterator({ destroyOnReturn: false })
    const fields = fieldsFromRaw(request.rawHeaders).filter(([name]) => !isNamed(name, 'upgrade'))
    const interim: StreamRequest['interim'] = (status, sent) => {
      if (status > 101 && !out.headersSent) request.socket.write(headOf(status, sent), 'latin1')
    }
    const response = await this.#answer(request, { fields, body, interim }, out)
    if (response === undefined) return
    try {
      out.writeHead(response.status, fieldsOf(response).flat())
      if (response.body === undefined || response.body instanceof Uint8Array) out.end(response.body)
      else {
        // `flushHeaders` would encode the head as UTF-8.
        out.write('', 'latin1')
        await pipeline(response.body, out, { end: false })
        out.addTrailers((response.trailers?.() ?? []).map(([name, value]): [string, string] => [name, value]))
        out.end()
      }
      request.resume()
    } catch {
      // The reader sees that the response is incomplete.
      request.socket.destroy()
    }
  }

  async #upgrade(request: IncomingMessage, stream: Duplex, head: Buffer): Promise<void> {
    const response = await this.#answer(
      request,
      { fields: fieldsFromRaw(request.rawHeaders), body: noBody },
      stream,
    )
    if (response === undefined) return
    const { status, tunnel, body } = response
    const connection: Field = ['Connection', tunnel === undefined ? 'close' : 'Upgrade']
    stream.write(headOf(status, [...fieldsOf(response), connection]), 'latin1')
    if (head.length > 0) stream.unshift(head)
    const rest = tunnel?.(stream.iterator({ destroyOnReturn: false })) ?? body ?? []
    await pipeline(rest instanceof Uint8Array ? [rest] : rest, stream).catch(() => stream.destroy())
  }

  /** Returns undefined after a failure, which has closed the stream. */
  async #answer(
    request: IncomingMessage,
    parts: Pick<StreamRequest, 'fields' | 'body' | 'interim'>,
    out: ServerResponse | Duplex,
  ): Promise<IngressResponse | undefined> {
    const left = new AbortController()
    out.once('close', () => {
      if (!out.writableFinished) left.abort(new Fault('net/unreachable', 'the client disconnected'))
    })
    try {
      return await this.#handlers.get(request.socket)!({
        method: request.method!,
        target: request.url!,
        version: '1.1',
        ...parts,
        receivedAt: Date.now(),
        signal: left.signal,
      })
    } catch (error) {
      if (!left.signal.aborted) this.#onBug(error)
      request.socket.destroy()
      return undefined
    }
  }
}

const headOf = (status: number, fields: readonly Field[]): string =>
  `HTTP/1.1 ${status} \r\n${fields.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`

function fieldsOf({ fields, sizeBytes, status }: IngressResponse): Field[] {
  const own = fields.filter(([name]) => !/^(content-length|connection)$/i.test(name))
  const hasLength = sizeBytes !== undefined && status >= 200 && status !== 204 && status !== 304
  return hasLength ? [...own, ['Content-Length', `${sizeBytes}`]] : own
}
