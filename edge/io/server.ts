// The HTTP server: HTTP/1 and HTTP/2, plain or over TLS, strict and bounded.
//
// Both versions have a parser of this project (http1/, http2/). Node's parsers accept what they should reject (two Host
// fields; DATA on a closed stream) and hide the frames that a limit must count. The protocol is chosen by ALPN, and on
// a plain connection by its first bytes (RFC 9113 §3.3).

import type { KeyObject } from 'node:crypto'
import { createServer, type Socket } from 'node:net'
import { type Clock, realClock } from '../../base/io/clock.ts'
import { type ListenAddress, listenTcp } from '../../base/io/listen.ts'
import type { Log } from '../../base/io/log.ts'
import { isInNetworks } from '../../base/ip-address.ts'
import type { Meter } from '../../base/meter.ts'
import type { Handler } from '../semantics/message.ts'
import {
  type Budgets,
  createServerContext,
  type Remote,
  type ServerContext,
  setLimits,
} from './client-limits.ts'
import { AcceptedConnection } from './connections/accepted-connection.ts'
import { streamOptions } from './connections/client-socket.ts'
import { OpenConnections } from './connections/open-connections.ts'
import { readProxyHeader } from './connections/proxy-protocol.ts'
import { defaultLimits, type HttpLimits } from './http-limits.ts'
import { type SecureOptions, TlsAcceptor } from './tls/accept-tls.ts'

export interface ServeOptions
  extends ListenAddress,
    Pick<ServerContext, 'onResponse' | 'onTunnelBytes' | 'onFailure' | 'requestLog'> {
  readonly ingress: Handler
  readonly log: Log
  readonly meter: Meter
  readonly limits?: Partial<HttpLimits>
  readonly budgets?: Budgets | undefined
  readonly clock?: Clock
  /** Makes this an HTTPS port. */
  readonly secure?: SecureOptions
  /** The edge's registered key. With it, either kind of port also accepts pinned TLS. */
  readonly identity?: KeyObject | undefined
}

export interface HttpServer {
  readonly port: number
  setLimits(limits: Partial<HttpLimits>): void
  /** Accepts no more connections, lets responses in progress finish, and cuts the rest after `deadlineMs`. */
  close(deadlineMs: number): Promise<void>
}

/** Throws Fault `net/port-taken`, or `config/invalid` for an address that cannot be used. */
export async function serveHttp(options: ServeOptions): Promise<HttpServer> {
  const {
    ingress,
    log,
    meter,
    secure,
    onResponse,
    onTunnelBytes,
    onFailure,
    requestLog,
    budgets,
    clock = realClock,
  } = options
  const limits = { ...defaultLimits, ...options.limits }
  const context = createServerContext(
    { ingress, log, meter, limits, clock, onResponse, onTunnelBytes, onFailure, requestLog },
    budgets,
  )
  const open = new OpenConnections(context)
  const acceptor = new TlsAcceptor(
    context,
    secure ?? { certificates: { find: () => undefined } },
    options.identity,
  )
  const server = createServer({ ...streamOptions, noDelay: true })
  const begin = (socket: Socket, remote: Remote): void => {
    const connection = new AcceptedConnection(context, socket, remote)
    if (!open.add(connection)) return
    socket.on('close', () => open.remove(connection))
    const beginTls = (): void => acceptor.accept(socket, remote, secured => connection.beginSecure(secured))
    if (secure === undefined) connection.beginPlain(options.identity && beginTls)
    else beginTls()
  }
  const beginBehindHeader = (socket: Socket, balancer: string): void => {
    const cancel = clock.after(limits.headTimeoutMs, () => socket.destroy())
    readProxyHeader(socket, header => {
      cancel()
      if (header === 'invalid') meter.count('http.proxyHeaderInvalid')
      if (header === 'invalid' || context.isClosing) return void socket.destroy()
      begin(socket, { address: header.client ?? balancer, isForwarder: false })
      socket.resume()
    })
  }
  server.on('connection', socket => {
    socket.on('error', () => {}) // 'close' follows
    const address = socket.remoteAddress
    // The client may have left while the connection waited in the kernel's queue.
    if (address === undefined) return void socket.destroy()
    const isForwarder = limits.trustedProxies.length > 0 && isInNetworks(address, limits.trustedProxies)
    if (isForwarder && limits.usesProxyProtocol) beginBehindHeader(socket, address)
    else begin(socket, { address, isForwarder })
  })
  const port = await listenTcp(server, secure ? 'HTTPS' : 'HTTP', options)
  server.on('error', error => log.error({ err: error }, 'HTTP server error'))
  return {
    port,
    setLimits(changed) {
      setLimits(context, changed)
      open.refreshLimits()
    },
    async close(deadlineMs) {
      context.isClosing = true
      const closed = new Promise<void>(resolve => server.close(() => resolve()))
      await Promise.all([closed, open.close(deadlineMs)])
    },
  }
}
