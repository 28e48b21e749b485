// DNS over TLS (RFC 7858): the same stream as over TCP, after a handshake.
//
// A connection counts from its acceptance, so a client that never finishes its handshake takes a slot like any other,
// until the idle timeout. A renewed certificate is used from the next handshake on; open connections keep theirs.

import type { Socket } from 'node:net'
import { createServer, type TLSSocket } from 'node:tls'
import { realClock } from '../../base/io/clock.ts'
import { type Listener, listenTcp } from '../../base/io/listen.ts'
import { type Certificate, requireUsable, tlsOptions } from '../../base/io/tls-parameters.ts'
import { defaultStreamLimits, serveStream } from './stream.ts'
import { dnsConnections, type ServeTcpOptions } from './tcp.ts'

export interface ServeTlsOptions extends ServeTcpOptions {
  readonly certificate: Certificate
  /**
   * Called after each handshake, when the client's first bytes arrive, with the time since the connection was accepted:
   * one round trip in TLS 1.3, in 1.2, and with a ticket. A slow client or machine adds to it, so use the minimum of
   * several samples. Rejected: Node's keylog event, which exposes secrets; TCP_INFO, which Node cannot read; the time
   * between two queries, which is up to the client.
   */
  readonly onHandshake?: (address: string, rttMs: number) => void
}

export interface TlsListener extends Listener {
  /** Throws Fault `config/invalid` for a pair that cannot be used, and keeps the old one. */
  renew(certificate: Certificate): void
}

/** Throws Fault `net/port-taken`, or `config/invalid` for an address or a certificate. */
export async function serveTls(options: ServeTlsOptions): Promise<TlsListener> {
  const { respond, meter, log, certificate, onHandshake } = options
  requireUsable(certificate)
  const limits = { ...defaultStreamLimits, ...options }
  const connections = dnsConnections('tls', options)
  /** By address and port, which the plain socket and its TLS socket have in common. */
  const accepted = new Map<string, { readonly at: number; usedAt: number }>()
  const server = createServer({
    ...tlsOptions(certificate),
    // RFC 7858 requires no ALPN; clients that use it must send this name (IANA "TLS ALPN Protocol IDs").
    ALPNProtocols: ['dot'],
    handshakeTimeout: limits.idleTimeoutMs,
    noDelay: true,
  })
  server.on('connection', (socket: Socket) => {
    const now = realClock.now()
    const state = { at: now, usedAt: now }
    if (!connections.admit(socket, () => state.usedAt)) return
    const key = keyOf(socket)
    accepted.set(key, state)
    socket.once('close', () => {
      if (accepted.get(key) === state) accepted.delete(key)
    })
  })
  server.on('secureConnection', (socket: TLSSocket) => {
    const state = accepted.get(keyOf(socket))
    // The connection was closed for a new one.
    if (state === undefined) return void socket.destroy()
    const client = { address: socket.remoteAddress ?? '', port: socket.remotePort ?? 0 }
    onHandshake?.(client.address, realClock.now() - state.at)
    const onQuery = (): void => {
      state.usedAt = realClock.now()
    }
    serveStream(socket, { ...limits, client, transport: 'tls', respond, meter, onQuery })
  })
  server.on('tlsClientError', (_, socket) => {
    meter.count('dns.tls.handshake.failed')
    // Node reports a handshake that took too long, but leaves its socket open.
    socket.destroy()
  })
  const port = await listenTcp(server, 'DNS over TLS', options)
  server.on('error', error => {
    meter.count('dns.tls.error')
    log.warn({ err: error }, 'dns: TLS server error')
  })
  return {
    port,
    renew(next) {
      requireUsable(next)
      server.setSecureContext(tlsOptions(next))
    },
    close: () =>
      new Promise(resolve => {
        server.close(() => resolve())
        connections.closeAll()
      }),
  }
}

function keyOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`
}
