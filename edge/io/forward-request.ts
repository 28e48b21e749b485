// Sends a request on as HTTP/1.1 over a stream of its own. Both bodies are streamed.

import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { Fault } from '../../base/fault.ts'
import { http } from '../../base/io/node-http.ts'
import { expectTickets } from '../../base/io/session-tickets.ts'
import { relayedHeadBytesMax } from '../../base/limits/head-sizes.ts'
import { type Field, fieldsFromRaw, type IngressResponse } from '../semantics/message.ts'
import type { StreamRequest } from './serve-stream.ts'

const isEndToEnd = ([name]: Field): boolean =>
  !/^(connection|keep-alive|transfer-encoding|content-length|te|trailer|upgrade|expect)$/i.test(name)

const broken = (cause: unknown): Fault =>
  new Fault('net/unreachable', 'The server stopped during this request.', {
    hint: 'Check whether it took effect before you repeat it.',
    cause,
  })

/** Closes the stream after the response. Fault net/unreachable, also from the body. */
export async function forwardRequest(
  stream: Duplex,
  request: Pick<StreamRequest, 'method' | 'target' | 'fields' | 'body' | 'signal'>,
): Promise<IngressResponse> {
  const { method, target: path, signal } = request
  const headers = [...request.fields.filter(isEndToEnd).flat(), 'Connection', 'close']
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = { method, path, headers, signal, maxHeaderSize: relayedHeadBytesMax }
    const sent = http.request({ ...options, createConnection: () => expectTickets(stream) }, resolve)
    sent.on('error', reject)
    // Node.js would send the body of another method without framing.
    if (method === 'POST' || method === 'PUT') pipeline(request.body, sent).catch(reject)
    else sent.end()
  }).catch(cause => {
    stream.destroy()
    throw broken(cause)
  })
  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      yield* response
    } catch (cause) {
      throw broken(cause)
    } finally {
      stream.destroy()
    }
  }
  const fields = fieldsFromRaw(response.rawHeaders).filter(isEndToEnd)
  return { status: response.statusCode!, fields, body: body(), sizeBytes: undefined, isRelayed: true }
}
