// The only way out of a function's sandbox: an HTTP server that belongs to its process.

import { once } from 'node:events'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { isFault } from '../../../../base/fault.ts'
import { http } from '../../../../base/io/node-http.ts'
import { relayedHeadBytesMax } from '../../../../base/limits/head-sizes.ts'
import { fieldsFromRaw, isNamed } from '../../../../edge/semantics/message.ts'
import { type BindingResponse, type Bindings, textResponse } from '../binding-messages.ts'
import { bindingField } from '../runtime-fields.ts'
import type { TcpTunnels } from './tcp-tunnels.ts'

export interface BindingsServer {
  /** 0 for a Unix socket. */
  readonly port: number
  close(): void
}

export interface BindingsListener {
  readonly socket: string | undefined
  readonly token: string
}

const reasonLengthMax = 500

/** Listens on loopback unless given a socket. `onBug` receives errors that are not Faults. */
export async function serveBindings(
  { socket, token }: BindingsListener,
  bindings: Partial<Bindings>,
  onBug: (error: unknown) => void,
  tunnels?: Pick<TcpTunnels, 'accept'>,
): Promise<BindingsServer> {
  // Requests in the form for proxies have no Host.
  // A timeout would close an idle connection just as the runtime reuses it, and fail that request.
  const options = {
    requireHostHeader: false,
    keepAliveTimeout: 0,
    requestTimeout: 0,
    maxHeaderSize: relayedHeadBytesMax,
  }
  const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
    void answer(request, response, bindings, token).catch(error => {
      if (!response.destroyed && !isDisconnect(error)) onBug(error)
      response.destroy()
    })
  }
  const server: Server = http.createServer(options, onRequest)
  server.on('upgrade', (request, client: Socket) => {
    const response = new http.ServerResponse(request)
    response.shouldKeepAlive = false
    response.assignSocket(client.on('error', () => {}))
    // Node.js has detached the socket, so nothing else passes this event on.
    client.on('drain', () => response.emit('drain'))
    onRequest(
      request,
      response.once('finish', () => client.end(() => client.destroy())),
    )
  })
  // workerd adds no token to CONNECT. Without a sandbox, local programs can thus open what the guard allows.
  if (tunnels) server.on('connect', (request, client) => tunnels.accept(request.url!, client))
  await once(
    server.listen(socket === undefined ? { host: '127.0.0.1', port: 0 } : { path: socket }),
    'listening',
  )
  server.on('error', onBug).unref()
  return {
    port: (server.address() as AddressInfo).port ?? 0,
    close() {
      server.close()
      server.closeAllConnections()
    },
  }
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  bindings: Partial<Bindings>,
  token: string,
): Promise<void> {
  const gone = new AbortController()
  response.once('close', () => gone.abort())
  const named = `${request.headers[bindingField]}`
  const name = (named.startsWith(token) ? named.slice(token.length) : '') as keyof Bindings
  const binding = Object.hasOwn(bindings, name) ? bindings[name] : undefined
  if (binding === undefined) return send(response, textResponse(404))
  const outcome = await binding({
    method: request.method!,
    url: request.url!,
    fields: fieldsFromRaw(request.rawHeaders).filter(([field]) => !isNamed(field, bindingField)),
    // A binding that stops reading must not close the connection, or the runtime would wait for ever.
    body: { [Symbol.asyncIterator]: () => request.iterator({ destroyOnReturn: false }) },
    signal: gone.signal,
  }).catch((error): BindingResponse => {
    if (isFault(error)) return textResponse(502, `${error.lines().join('\n')}\n`)
    throw error
  })
  // The rest of a body that nobody wants must be read before the next request of the connection.
  request.resume()
  await send(response, outcome)
}

async function send(
  response: ServerResponse,
  { status, reason, fields, body, tunnel }: BindingResponse,
): Promise<void> {
  response.writeHead(status, reason?.replace(/[^ -~]/g, ' ').slice(0, reasonLengthMax), fields.flat())
  if (tunnel) {
    response.flushHeaders()
    const client = response.socket!
    // Either side may break the connection off.
    await pipeline(tunnel(client.iterator({ destroyOnReturn: false })), client).catch(() => {})
    client.destroy()
  } else if (body === undefined || body instanceof Uint8Array) response.end(body)
  else await pipeline(Readable.from(body, { objectMode: false }), response)
}

function isDisconnect(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException
  return (
    code === 'ERR_STREAM_PREMATURE_CLOSE' || code === 'ECONNRESET' || code === 'EPIPE' || code === 'ABORT_ERR'
  )
}
