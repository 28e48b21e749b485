// DNS over TCP (RFC 7766). Answers are ready within the turn of the event loop that brought the query, so there is no
// queue.

import { createServer, type Socket } from 'node:net'
import { delay, realClock } from '../../base/io/clock.ts'
import { ConnectionLimiter } from '../../base/io/connection-limits.ts'
import { firstRequestMs, type Listener, listenTcp } from '../../base/io/listen.ts'
import type { ServeOptions } from './serve-options.ts'
import { defaultStreamLimits, type StreamLimits, serveStream, type Transfer } from './stream.ts'

export interface ServeTcpOptions extends ServeOptions, Partial<StreamLimits> {
  readonly connectionsMax?: number
  /** Per /24 or /56; a quarter of the total by default. */
  readonly connectionsPerNetworkMax?: number
  /** Bytes of unsent answers on a connection before its next queries have to wait. */
  readonly pendingBytesMax?: number
  /** Transfers are answers of several messages. They are not available over TLS. */
  readonly transfer?: Transfer
}

export const defaultConnectionsMax = 256

/** Throws Fault `net/port-taken`, or `config/invalid` for an address that cannot be used. */
export async function serveTcp(options: ServeTcpOptions): Promise<Listener> {
  const { respond, transfer, meter, log, pendingBytesMax = 256 * 1024 } = options
  const limits = { ...defaultStreamLimits, ...options }
  const connections = dnsConnections('tcp', options)
  /** Accept time of each connection that has not been used yet. */
  const unused = new Map<Socket, number>()
  let onUsed = (): void => {}
  const server = createServer({ noDelay: true, highWaterMark: pendingBytesMax }, socket => {
    let usedAt = realClock.now()
    if (!connections.admit(socket, () => usedAt)) return
    const used = (): void => void (unused.delete(socket) && onUsed())
    unused.set(socket.once('close', used), usedAt)
    serveStream(socket, {
      ...limits,
      client: { address: socket.remoteAddress ?? '', port: socket.remotePort ?? 0 },
      transport: 'tcp',
      respond,
      ...(transfer && { transfer }),
      meter,
      onQuery() {
        usedAt = realClock.now()
        used()
      },
    })
  })
  const port = await listenTcp(server, 'DNS over TCP', options)
  server.on('error', error => {
    meter.count('dns.tcp.error')
    log.warn({ err: error }, 'dns: TCP server error')
  })
  return {
    port,
    async close() {
      const closed = new Promise(resolve => server.close(resolve))
      const lastAt = [...unused.values()].at(-1)
      if (lastAt !== undefined) {
        const allUsed = new AbortController()
        onUsed = () => void (unused.size === 0 && allUsed.abort())
        await delay(Math.max(0, lastAt + firstRequestMs - realClock.now()), allUsed.signal)
      }
      connections.closeAll()
      await closed
    },
  }
}

/** Any connection may be replaced by a new one: clients reconnect, and each query is answered at once. */
export function dnsConnections(
  transport: 'tcp' | 'tls',
  { connectionsMax = defaultConnectionsMax, connectionsPerNetworkMax, meter }: ServeTcpOptions,
): ConnectionLimiter {
  const perNetworkMax = connectionsPerNetworkMax ?? Math.ceil(connectionsMax / 4)
  return new ConnectionLimiter(
    { connectionsMax, connectionsPerNetworkMax: perNetworkMax, ipv4Bits: 24 },
    {
      displaced: () => meter.count(`dns.${transport}.displaced`),
      refused: () => meter.count(`dns.${transport}.refused`),
    },
  )
}
