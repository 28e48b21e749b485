// Listens for Redis clients, with and without TLS on the same port: a TLS client begins with another byte.

import { createServer, type Server, type Socket } from 'node:net'
import { createSecureContext, type SecureContext, TLSSocket } from 'node:tls'
import { ConnectionLimiter } from '../../../../base/io/connection-limits.ts'
import { type ListenAddress, type Listener, listenTcp } from '../../../../base/io/listen.ts'
import { type Certificate, tlsOptions } from '../../../../base/io/tls-parameters.ts'
import { type ConnectionOptions, RedisConnection } from './redis-connection.ts'

export interface RedisServerOptions extends ConnectionOptions {
  /** Returns the certificate for the name that a TLS client asks for. Undefined refuses the client. */
  readonly certificateFor?: (serverName: string | undefined) => Promise<Certificate | undefined>
}

/** Maximum delay before a connection with an expired or revoked password is closed. */
export const passwordCheckMs = 1000
const handshakeMs = 10_000
/** A TLS handshake record begins with this byte (RFC 8446 §5.1), and no command does. */
const handshakeRecord = 22
const connections = { connectionsMax: 1000, connectionsPerNetworkMax: 250, ipv4Bits: 32 } as const

/** Faults: net/port-taken, config/invalid. */
export async function serveRedis(at: ListenAddress, options: RedisServerOptions): Promise<Listener> {
  const limiter = new ConnectionLimiter(connections, { displaced() {}, refused() {} })
  const sockets = new Set<Socket>()
  const secure = createTls(options)
  const clients = new Set<RedisConnection>()
  const server: Server = createServer({ noDelay: true, allowHalfOpen: true }, socket => {
    sockets.add(socket)
    socket.on('close', () => sockets.delete(socket)).on('error', () => {})
    const openedAt = performance.now()
    let connection: RedisConnection | undefined
    if (!limiter.admit(socket, () => (connection === undefined ? openedAt : connection.idleSince))) return
    const begin = (stream: Socket): void => {
      const client = new RedisConnection(stream, options)
      clients.add(client)
      socket.once('close', () => clients.delete(client))
      connection = client
    }
    socket.once('end', socket.destroy).once('data', first => {
      socket.off('end', socket.destroy).pause().unshift(first)
      if (first[0] === handshakeRecord) secure(socket, begin)
      else begin(socket)
    })
  })
  const port = await listenTcp(server, 'Redis', at)
  const timer = setInterval(() => {
    for (const client of clients) client.checkPassword()
  }, passwordCheckMs).unref()
  return {
    port,
    close: () =>
      new Promise(resolve => {
        clearInterval(timer)
        server.close(() => resolve())
        for (const socket of sockets) socket.destroy()
      }),
  }
}

/** Returns a function that calls `begin` when the connection is encrypted, and closes it if that fails. */
function createTls({ certificateFor }: RedisServerOptions) {
  const contexts = new WeakMap<Certificate, SecureContext>()
  const contextFor = async (serverName: string | undefined): Promise<SecureContext | undefined> => {
    const certificate = await certificateFor?.(serverName)
    if (certificate === undefined) return undefined
    return contexts.getOrInsertComputed(certificate, () => createSecureContext(tlsOptions(certificate)))
  }
  return async (socket: Socket, begin: (secured: Socket) => void): Promise<void> => {
    const timer = setTimeout(() => socket.destroy(), handshakeMs)
    socket.once('close', () => clearTimeout(timer))
    // For clients that name no server.
    const secureContext = await contextFor(undefined).catch(() => undefined)
    if (socket.destroyed) return
    const secured = new TLSSocket(socket, {
      isServer: true,
      ...(secureContext && { secureContext }),
      SNICallback(serverName, done) {
        contextFor(serverName.toLowerCase()).then(
          context => (context ? done(null, context) : done(new Error('no certificate for this name'))),
          done,
        )
      },
    })
    secured.on('error', () => socket.destroy())
    secured.once('close', () => socket.destroy())
    secured.once('secure', () => {
      clearTimeout(timer)
      begin(secured)
    })
  }
}
