// The connection of a client as HTTP/1 uses it.
//
// A plain one begins in the add-on of native/http.cc, where it takes little memory and CPU time. It becomes a
// stream of Node.js once the kernel does not take all bytes at once or reading must pause, and returns when it is idle.
// Over TLS and without the add-on it is always a stream.

import { Socket } from 'node:net'
import { descriptorOf } from '../../../base/io/socket-handle.ts'
import { nativeTcp } from '../native/tcp.ts'

export const streamOptions = { allowHalfOpen: true, highWaterMark: 64 * 1024 } as const

/** A connection with HTTP/1 or HTTP/2. */
export interface HttpConnection {
  /** Closes it once the responses in progress are sent. */
  drain(): void
  /** Ends what has exceeded a time limit. */
  checkTimeouts(now: number): void
  /** Since when it has had no request in progress, in ms. Undefined while there is one, unless its body is too slow. */
  readonly idleSince: number | undefined
}

/** Who gets what happens on a connection. */
export interface Receiver extends HttpConnection {
  /** `isFrequent`: such a request came a moment ago from any client. Only the add-on sees that. */
  received(bytes: Buffer, isFrequent: boolean): void
  /** The client has ended its side. */
  ended(): void
  /** The connection accepts more, after `isFull`. */
  drained(): void
  closed(): void
}

/** An earlier exchange whose response was sent again. */
export interface CountedAgain {
  /** Counts it for a client in `network`. */
  countAgain(network: string): void
}

/** The add-on's side of plain connections, which it knows by their descriptors. */
export interface NativeSockets {
  /** The caller has the socket from now on. What was received before still comes to its ClientSocket. */
  leave(descriptor: number): void
  /** Takes over a copy of the socket. Undefined if that is not possible. */
  join(socket: ClientSocket, from: number): number | undefined
  end(descriptor: number): void
  close(descriptor: number): void
  /** `socket` has no use for its descriptor any more. */
  forget(socket: ClientSocket, descriptor: number): void
}

/** Ignores everything. */
const nobody: Receiver = {
  idleSince: undefined,
  received() {},
  ended() {},
  drained() {},
  closed() {},
  drain() {},
  checkTimeouts() {},
}

export class ClientSocket implements HttpConnection {
  readonly remoteAddress: string | undefined
  receiver = nobody
  /** Called after the add-on has answered a request by itself. */
  onAnswered: ((earlier: CountedAgain) => void) | undefined
  onClosed: ((socket: ClientSocket) => void) | undefined
  readonly #native: NativeSockets | undefined
  /** In the add-on, or before it left. */
  #descriptor: number
  #stream: Socket | undefined
  #isClosed = false
  #hasEnded = false
  #isEnding = false
  /** What the present stream has not counted. */
  #directBytes = 0

  constructor(native: NativeSockets, descriptor: number, address: string)
  constructor(stream: Socket)
  constructor(from: NativeSockets | Socket, descriptor = -1, address?: string) {
    this.#descriptor = descriptor
    if (from instanceof Socket) {
      this.remoteAddress = from.remoteAddress
      this.#attach(from)
    } else {
      this.remoteAddress = address
      this.#native = from
    }
  }

  get isClosed(): boolean {
    return this.#stream === undefined ? this.#isClosed : this.#stream.destroyed
  }

  /** The client has ended its side. */
  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /** No more can be written. */
  get isEnding(): boolean {
    return this.#isEnding
  }

  /** No more should be written before `drained`. */
  get isFull(): boolean {
    return this.#stream?.writableNeedDrain === true
  }

  /** Bytes that the kernel has not taken. */
  get unsentBytes(): number {
    return this.#stream?.writableLength ?? 0
  }

  get sentBytes(): number {
    const stream = this.#stream
    return this.#directBytes + (stream === undefined ? 0 : stream.bytesWritten - stream.writableLength)
  }

  get isSecure(): boolean {
    return this.#stream !== undefined && 'encrypted' in this.#stream
  }

  /** Undefined for a closed socket. */
  get descriptor(): number | undefined {
    if (this.#stream !== undefined) return descriptorOf(this.#stream)
    return this.#isClosed ? undefined : this.#descriptor
  }

  /** The number of the connection in the add-on; undefined while it is a stream. */
  get nativeNumber(): number | undefined {
    return this.#stream === undefined && !this.#isClosed ? this.#descriptor : undefined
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

  /** The kernel takes what it can of the first `bytes` of `buffer`. Returns how much that is. */
  send(buffer: Uint8Array, bytes: number): number {
    const native = this.unsentBytes > 0 || this.isSecure ? undefined : nativeTcp()
    const descriptor = native && this.descriptor
    if (native === undefined || descriptor === undefined) return 0
    const sentBytes = native.send(descriptor, buffer, bytes)
    this.#directBytes += sentBytes
    return sentBytes
  }

  /** Bytes that were sent by other means. */
  countSent(bytes: number): void {
    this.#directBytes += bytes
  }

  /** Keeps `bytes` until they are sent. */
  write(bytes: Uint8Array): void {
    if (this.isClosed) return
    const sentBytes = this.#stream === undefined ? this.send(bytes, bytes.length) : 0
    if (sentBytes < bytes.length) this.toStream().write(bytes.subarray(sentBytes))
  }

  /** Writes both with one system call. */
  writeTogether(text: string, bytes: Uint8Array): void {
    const stream = this.toStream()
    stream.cork()
    if (text !== '') stream.write(text, 'latin1')
    stream.write(bytes)
    stream.uncork()
  }

  /** Resolves when the kernel has all that was written, or the socket is closed. */
  async flushed(): Promise<void> {
    const stream = this.#stream
    if (stream !== undefined && stream.writableLength > 0)
      await new Promise<void>(resolve => stream.write('', () => resolve()))
  }

  /** Until reading continues, the client can only send what the system buffers. */
  setReading(isReading: boolean): void {
    if (isReading) {
      if (this.#stream?.isPaused()) this.#stream.resume()
    } else if (!this.isClosed) this.toStream().pause()
  }

  /** The client gets the end after all that was written. */
  end(): void {
    if (this.#isEnding) return
    this.#isEnding = true
    if (this.#stream !== undefined) this.#stream.end()
    else if (!this.#isClosed) this.#native!.end(this.#descriptor)
  }

  /** Closes after all that was written is sent. */
  destroySoon(): void {
    this.#isEnding = true
    if (this.#stream === undefined) this.destroy()
    else this.#stream.destroySoon()
  }

  destroy(): void {
    if (this.#stream !== undefined) {
      this.#stream.destroy()
      return
    }
    if (this.#isClosed) return
    this.#isClosed = true
    this.#native!.close(this.#descriptor)
    process.nextTick(() => this.#tellClosed())
  }

  /** For what needs a stream of Node.js. `receiver` gets its events as before. */
  toStream(): Socket {
    if (this.#stream !== undefined) return this.#stream
    this.#native!.leave(this.#descriptor)
    const stream = new Socket({ fd: this.#descriptor, ...streamOptions } as object)
    stream.on('error', () => {}) // 'close' follows
    this.#attach(stream)
    return stream
  }

  /** The add-on received `bytes`. */
  receive(bytes: Buffer, isFrequent: boolean): void {
    if (this.#stream !== undefined) this.#stream.emit('data', bytes)
    else if (!this.#isClosed) this.receiver.received(bytes, isFrequent)
  }

  /** The add-on saw the end of the client's side, or that the connection is broken. */
  lose(isBroken: boolean): void {
    // A stream sees it too.
    if (this.#stream !== undefined || this.#isClosed) return
    if (isBroken) {
      this.destroy()
      return
    }
    this.#hasEnded = true
    this.receiver.ended()
  }

  /** An idle stream returns to the add-on. */
  rest(): void {
    const [stream, native] = [this.#stream, this.#native]
    if (stream === undefined || native === undefined) return
    const isBusy = stream.writableLength > 0 || stream.readableLength > 0 || stream.isPaused()
    const from = descriptorOf(stream)
    if (isBusy || this.#hasEnded || this.#isEnding || from === undefined) return
    const descriptor = native.join(this, from)
    if (descriptor === undefined) return
    native.forget(this, this.#descriptor)
    this.#descriptor = descriptor
    this.#directBytes += stream.bytesWritten
    this.#stream = undefined
    // The add-on has a copy of its descriptor, so the connection stays open.
    stream.destroy()
  }

  #attach(stream: Socket): void {
    this.#stream = stream
    const isPresent = (): boolean => this.#stream === stream
    stream.on('data', (bytes: Buffer) => this.receiver.received(bytes, false))
    stream.on('drain', () => this.receiver.drained())
    stream.on('end', () => {
      if (this.#hasEnded || !isPresent()) return
      this.#hasEnded = true
      this.receiver.ended()
    })
    stream.on('close', () => {
      if (isPresent()) this.#tellClosed()
    })
  }

  #tellClosed(): void {
    this.#native?.forget(this, this.#descriptor)
    this.receiver.closed()
    this.onClosed?.(this)
  }
}
