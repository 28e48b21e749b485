// Streams of the channel that have a TLS connection of their own (docs/decisions/0075).

import type { TLSSocket } from 'node:tls'
import type { Connection } from '@libp2p/interface'
import type { Address } from '../peer-address.ts'
import type { OverlayPort } from './overlay-port.ts'

/** Carries no data: by accepting it, an edge says that its overlay port takes TLS. */
export const tlsProtocol = '/inxt/channel-tls/1'

/** Half of the time for opening a stream, so that libp2p can still take over. */
const dialMs = 2000

export class BulkStreams {
  readonly #port: OverlayPort
  /** The sockets beside each connection; undefined for an edge of release 0.4.0. */
  readonly #sockets = new WeakMap<Connection, Promise<Set<TLSSocket> | undefined>>()

  constructor(port: OverlayPort) {
    this.#port = port
  }

  /** Returns undefined if the stream has to use `connection`, which is as secure but slower. */
  async open(connection: Connection, address: Address): Promise<TLSSocket | undefined> {
    const signal = AbortSignal.timeout(dialMs)
    if (!this.#sockets.has(connection)) this.#sockets.set(connection, this.#negotiate(connection, signal))
    const sockets = await this.#sockets.get(connection)
    if (sockets === undefined) return undefined
    const socket = await this.#port
      .dialTls(`${connection.remotePeer}`, address, signal)
      .catch(() => undefined)
    if (socket === undefined || connection.status !== 'open') return void socket?.destroy()
    sockets.add(socket)
    return socket.once('close', () => sockets.delete(socket))
  }

  async #negotiate(connection: Connection, signal: AbortSignal): Promise<Set<TLSSocket> | undefined> {
    try {
      await (await connection.newStream(tlsProtocol, { signal })).close({ signal })
    } catch (error) {
      if ((error as Error).name !== 'UnsupportedProtocolError') this.#sockets.delete(connection)
      return undefined
    }
    const sockets = new Set<TLSSocket>()
    // The pings of libp2p find a broken path, where TCP would retry for minutes.
    connection.addEventListener('close', () => {
      for (const socket of sockets) socket.destroy(new Error('the connection to the peer was closed'))
    })
    return sockets
  }
}
