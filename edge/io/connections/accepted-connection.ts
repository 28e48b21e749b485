// A connection between its start and the choice of its protocol.

import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { firstRequestMs } from '../../../base/io/listen.ts'
import { isPinned, multiplexedProtocol, remotePeerOf } from '../../../base/io/pinned/key-certificate.ts'
import { preface } from '../../http2/frames.ts'
import { clientOf, type Remote, type ServerContext } from '../client-limits.ts'
import { Http1Connection } from '../http1-connection.ts'
import { Http2Connection } from '../http2-connection.ts'
import { ClientSocket, type HttpConnection } from './client-socket.ts'
import { readDirectly } from './direct-reading.ts'
import type { OpenConnection } from './open-connections.ts'

const tlsHandshakeRecord = 22

export class AcceptedConnection implements OpenConnection {
  readonly remoteAddress: string
  readonly hasManyClients: boolean
  readonly #remote: Remote
  readonly #context: ServerContext
  readonly #socket: Socket
  readonly #acceptedAt: number
  #connection: HttpConnection | undefined
  #http1: Http1Connection | undefined
  #awaitsFirstBytes = false

  constructor(context: ServerContext, socket: Socket, remote: Remote) {
    this.remoteAddress = remote.address
    this.hasManyClients = remote.isForwarder
    this.#remote = remote
    this.#context = context
    this.#socket = socket
    this.#acceptedAt = context.clock.now()
  }

  /** The first bytes of a plain connection tell whether it is HTTP/2 (RFC 9113 §3.3) or TLS. */
  beginPlain(beginTls?: () => void): void {
    const socket = this.#socket
    const close = (): void => void socket.destroy()
    this.#awaitsFirstBytes = true
    socket.once('end', close).once('data', (first: Buffer) => {
      this.#awaitsFirstBytes = false
      socket.off('end', close)
      if (beginTls !== undefined && first[0] === tlsHandshakeRecord) beginTls()
      else this.#begin(socket, first.subarray(0, 4).equals(preface.subarray(0, 4)), false)
      socket.emit('data', first)
    })
  }

  /** The TLS handshake is done. */
  beginSecure(secured: TLSSocket): void {
    const peer = isPinned(secured) ? remotePeerOf(secured) : undefined
    const isHttp2 = secured.alpnProtocol === 'h2' || secured.alpnProtocol === multiplexedProtocol
    this.#begin(secured, isHttp2, true, peer)
  }

  #begin(stream: Socket, isHttp2: boolean, isSecure: boolean, peer?: string): void {
    const client = clientOf(this.#context, this.#remote, isSecure, peer)
    readDirectly(stream)
    if (isHttp2) this.#connection = new Http2Connection(this.#context, stream, client)
    else {
      const socket = new ClientSocket(stream)
      this.#http1 = new Http1Connection(this.#context, socket, client)
      socket.receiver = this.#http1
      this.#connection = socket
    }
  }

  get idleSince(): number | undefined {
    return this.#connection === undefined ? this.#acceptedAt : this.#connection.idleSince
  }

  /** Clients repeat a request that fails on a used connection, but not the first one. */
  drain(): void {
    const { clock } = this.#context
    const isUnused = this.#connection === undefined || this.#http1?.hasHadRequest === false
    const leftMs = this.#acceptedAt + firstRequestMs - clock.now()
    if (isUnused && leftMs > 0)
      this.#socket.once(
        'close',
        clock.after(leftMs, () => this.#drainNow()),
      )
    else this.#drainNow()
  }

  #drainNow(): void {
    if (this.#connection === undefined) this.#socket.destroy()
    else this.#connection.drain()
  }

  checkTimeouts(now: number): void {
    if (this.#awaitsFirstBytes && now - this.#acceptedAt > this.#context.limits.headTimeoutMs)
      this.#socket.destroy()
    this.#connection?.checkTimeouts(now)
  }

  destroy(): void {
    this.#socket.destroy()
  }
}
