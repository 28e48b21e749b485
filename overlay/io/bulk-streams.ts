// Streams of the channel that have a TLS connection of their own (docs/design/membership.md).

import type { TLSSocket } from 'node:tls'
import type { Connection } from '@libp2p/interface'
import type { Address } from '../peer-address.ts'
import type { OverlayPort } from './overlay-port.ts'

/** Half of the time for opening a stream, so that libp2p can still take over. */
const dialMs = 2000

export class BulkStreams {
  readonly #port: OverlayPort
  readonly #sockets = new WeakMap<Connection, Set<TLSSocket>>()

  constructor(port: OverlayPort) {
    this.#port = port
  }

  /** Returns undefined if the stream has to use `connection`, which is as secure but slower. */
  async open(connection: Connection, address: Address): Promise<TLSSocket | undefined> {
    const signal = AbortSignal.timeout(dialMs)
    const socket = await this.#port
      .dialTls(`${connection.remotePeer}`, address, signal)
      .catch(() => undefined)
    if (socket === undefined || connection.status !== 'open') return void socket?.destroy()
    const sockets = this.#socketsBeside(connection).add(socket)
    return socket.once('close', () => sockets.delete(socket))
  }

  #socketsBeside(connection: Connection): Set<TLSSocket> {
    const known = this.#sockets.get(connection)
    if (known !== undefined) return known
    const sockets = new Set<TLSSocket>()
    this.#sockets.set(connection, sockets)
    // The pings of libp2p find a broken path, where TCP would retry for minutes.
    connection.addEventListener('close', () => {
      for (const socket of sockets) socket.destroy(new Error('the connection to the peer was closed'))
    })
    return sockets
  }
}
