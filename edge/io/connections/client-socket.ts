// The connection of a client as HTTP/1 uses it. Its events go to a receiver, which a tunnel replaces.

import type { Socket } from 'node:net'
import { descriptorOf } from '../../../base/io/socket-handle.ts'

export const streamOptions = { allowHalfOpen: true, highWaterMark: 64 * 1024 } as const

export interface HttpConnection {
  /** Closes it once the responses in progress are sent. */
  drain(): void
  /** Ends what has exceeded a time limit. */
  checkTimeouts(now: number): void
  /** Since when it has had no request in progress, in ms. Undefined while there is one, unless its body is too slow. */
  readonly idleSince: number | undefined
}

/** A receiver gets the events of a connection. */
export interface Receiver extends HttpConnection {
  received(bytes: Buffer): void
  /** Handles the bytes that wait in a batch (request-batch.ts). */
  leaveBatch?(): void
  /** Called when the client half-closes the connection. */
  ended(): void
  /** The connection accepts more, after `isFull`. */
  drained(): void
  closed(): void
}

/** Ignores all events. */
export const idleReceiver: Receiver = {
  idleSince: undefined,
  received() {},
  ended() {},
  drained() {},
  closed() {},
  drain() {},
  checkTimeouts() {},
}

export class ClientSocket implements HttpConnection {
  readonly stream: Socket
  receiver = idleReceiver
  #hasEnded = false
  /** Bytes that went to the kernel past the stream, from files or by a direct write. */
  #directBytes = 0

  constructor(stream: Socket) {
    this.stream = stream
    stream.on('data', (bytes: Buffer) => this.receiver.received(bytes))
    stream.on('drain', () => this.receiver.drained())
    stream.on('end', () => {
      this.receiver.leaveBatch?.()
      this.#hasEnded = true
      this.receiver.ended()
    })
    stream.on('close', () => this.receiver.closed())
  }

  get isClosed(): boolean {
    return this.stream.destroyed
  }

  /** Whether the client has half-closed the connection. */
  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /** No more can be written. */
  get isEnding(): boolean {
    return this.stream.writableEnded
  }

  /** No more should be written before `drained`. */
  get isFull(): boolean {
    return this.stream.writableNeedDrain
  }

  /** Bytes that the kernel has not accepted yet. */
  get unsentBytes(): number {
    return this.stream.writableLength
  }

  get sentBytes(): number {
    return this.#directBytes + this.stream.bytesWritten - this.stream.writableLength
  }

  get isSecure(): boolean {
    return 'encrypted' in this.stream
  }

  /** Undefined once the socket is closed. */
  get descriptor(): number | undefined {
    return descriptorOf(this.stream)
  }

  get idleSince(): number | undefined {
    return this.receiver.idleSince
  }

  drain(): void {
    this.receiver.drain()
  }

  checkTimeouts(now: number): void {
    this.receiver.checkTimeouts(now)
  }

  countSent(directBytes: number): void {
    this.#directBytes += directBytes
  }

  /** Resolves when the kernel has all that was written, or the socket is closed. */
  async flushed(): Promise<void> {
    if (this.stream.writableLength > 0)
      await new Promise<void>(resolve => this.stream.write('', () => resolve()))
  }

  /** Until reading continues, the client can only send what the kernel buffers. */
  setReading(isReading: boolean): void {
    if (!isReading) this.stream.pause()
    else if (this.stream.isPaused()) this.stream.resume()
  }

  /** The client gets the end after all that was written. */
  end(): void {
    if (!this.isEnding) this.stream.end()
  }

  /** Closes after all that was written is sent. */
  destroySoon(): void {
    this.stream.destroySoon()
  }

  destroy(): void {
    this.stream.destroy()
  }
}
