// A TCP socket, or the stream of a circuit, as a connection of libp2p.

import { Socket } from 'node:net'
import {
  AbstractMultiaddrConnection,
  type AbstractMultiaddrConnectionInit,
  type SendResult,
} from '@libp2p/utils'
import type { ChannelStream } from './channel-stream.ts'
import { keepCongestionWindow } from './warm-connections.ts'

/** Edges ping each other four times as often. */
const idleMs = 120_000

export class SocketConnection extends AbstractMultiaddrConnection {
  readonly #socket: ChannelStream

  constructor(socket: ChannelStream, init: AbstractMultiaddrConnectionInit) {
    super(init)
    if (socket instanceof Socket) keepCongestionWindow(socket)
    this.#socket = socket
      .setTimeout(idleMs, () => this.abort(new Error('the connection was idle for too long')))
      .on('data', (bytes: Buffer) => this.onData(bytes))
      .on('drain', () => this.safeDispatchEvent('drain'))
      .on('error', error => this.abort(error))
      .on('end', () => this.onTransportClosed())
      .on('close', () => this.onTransportClosed())
      .resume()
  }

  /** Joins the parts: Noise passes length and ciphertext separately, and two packets wake the receiver twice. */
  sendData(data: { subarray(): Uint8Array }): SendResult {
    const bytes = data.subarray()
    return { sentBytes: bytes.length, canSendMore: this.#socket.write(bytes) }
  }

  async sendClose(): Promise<void> {
    this.#socket.end(() => this.#socket.destroy())
  }

  sendReset(): void {
    if (this.#socket instanceof Socket && this.#socket.writable) this.#socket.resetAndDestroy()
    else this.#socket.destroy()
  }

  sendPause(): void {
    this.#socket.pause()
  }

  sendResume(): void {
    this.#socket.resume()
  }
}
