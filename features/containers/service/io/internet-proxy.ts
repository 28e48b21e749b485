// The way of an application to the Internet: an HTTP proxy, which its containers reach through links.ts. They have no
// other way there, so they reach only what the proxy permits.

import type { IncomingMessage, ServerResponse } from 'node:http'
import { connect, isIP, type LookupFunction } from 'node:net'
import type { Duplex } from 'node:stream'
import { http } from '../../../../base/io/node-http.ts'
import { headBytesMax } from '../../../../base/limits/head-sizes.ts'

export interface Internet {
  /** Returns only addresses that an application may reach. */
  readonly lookup: LookupFunction
  readonly permits: (address: string) => boolean
  /** Why an application may not ask a server, such as `http://example.com:25`; undefined if it may. */
  readonly refuses: (origin: string) => string | undefined
}

/** Port of the proxy, as seen from the containers. */
export const proxyPort = 3128
const connectMs = 10_000
const idleMs = 600_000
/** Fields for the proxy itself (RFC 9110 §7.6.1). */
const ownFields = /^(proxy-.*|connection|keep-alive|te|trailer|transfer-encoding|upgrade)$/i

/** Returns the variables that most programs know. The application's own services are reached directly. */
export function proxyVariables(
  address: string,
  services: readonly string[],
): Readonly<Record<string, string>> {
  const url = `http://${address}:${proxyPort}`
  const direct = ['localhost', '127.0.0.1', ...services].join()
  const names = ['http_proxy', 'https_proxy', 'HTTP_PROXY', 'HTTPS_PROXY']
  const common = { no_proxy: direct, NO_PROXY: direct, NODE_USE_ENV_PROXY: '1' }
  return { ...Object.fromEntries(names.map(name => [name, url])), ...common }
}

/** The returned function takes a connection to the proxy. */
export function serveInternet(internet: Internet): (socket: Duplex) => void {
  const server = http.createServer({ maxHeaderSize: headBytesMax }, (request, response) =>
    forward(internet, request, response),
  )
  server.on('connect', (request: IncomingMessage, socket: Duplex, head: Buffer) =>
    tunnel(internet, request.url ?? '', socket, head),
  )
  return socket => void server.emit('connection', socket)
}

/** Returns undefined if the application may connect to the server. */
function refusal({ refuses, permits }: Internet, url: URL): string | undefined {
  const host = url.hostname.replace(/^\[|\]$/g, '')
  // Names are checked when they are looked up.
  return refuses(url.origin) ?? (isIP(host) !== 0 && !permits(host) ? 'it has no public address' : undefined)
}

/** Handles CONNECT, for HTTPS and other protocols. */
function tunnel(internet: Internet, authority: string, socket: Duplex, head: Buffer): void {
  socket.on('error', () => {})
  const url = /:\d+$/.test(authority) ? URL.parse(`https://${authority}`) : null
  const why = url === null ? 'CONNECT needs host:port' : refusal(internet, url)
  const refuse = (status: string, text: string): void =>
    void socket.end(`HTTP/1.1 ${status}\r\nContent-Length: ${text.length}\r\n\r\n${text}`)
  if (url === null || why !== undefined) {
    refuse(url === null ? '400 Bad Request' : '403 Forbidden', why!)
    return
  }
  const at = { host: url.hostname.replace(/^\[|\]$/g, ''), port: Number(url.port || 443) }
  const server = connect({ ...at, lookup: internet.lookup, timeout: connectMs, allowHalfOpen: true })
  let isOpen = false
  server.once('connect', () => {
    isOpen = true
    server.setTimeout(idleMs)
    socket.write('HTTP/1.1 200 Connection established\r\n\r\n')
    server.write(head)
    server.pipe(socket).pipe(server)
  })
  server.on('timeout', () => server.destroy(new Error('it does not answer')))
  server.on('error', ({ message }) => {
    if (isOpen) socket.destroy()
    else refuse('502 Bad Gateway', message)
  })
  socket.on('close', () => server.destroy())
}

/** Handles a request with an absolute URL, for plain HTTP. */
function forward(internet: Internet, request: IncomingMessage, response: ServerResponse): void {
  const refuse = (status: number, why: string): void => {
    if (response.headersSent) response.destroy()
    else response.writeHead(status, { 'content-type': 'text/plain' }).end(why)
  }
  const parsed = URL.parse(request.url ?? '')
  const url = parsed?.protocol === 'http:' ? parsed : null
  const why = url === null ? 'a proxy needs an absolute URL' : refusal(internet, url)
  if (url === null || why !== undefined) {
    refuse(url === null ? 400 : 403, why!)
    return
  }
  const headers = Object.fromEntries(
    Object.entries(request.headers).filter(([name]) => !ownFields.test(name)),
  )
  const options = { method: request.method, lookup: internet.lookup, headers, agent: false, timeout: idleMs }
  const outgoing = http.request(url, { ...options, maxHeaderSize: headBytesMax }, answer => {
    try {
      response.writeHead(answer.statusCode!, answer.headers)
    } catch {
      // Node.js reads heads that it refuses to write, such as one with the status 099.
      return void response.destroy()
    }
    answer.pipe(response)
    answer.on('error', () => response.destroy())
  })
  outgoing.on('timeout', () => outgoing.destroy(new Error('it does not answer')))
  outgoing.on('error', error => refuse(502, error.message))
  response.on('close', () => outgoing.destroy())
  request.pipe(outgoing)
}
