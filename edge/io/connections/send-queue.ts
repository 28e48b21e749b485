// The chunks that wait to be sent over an HTTP/2 connection, at most one for each response.
//
// Bytes become frames only when the socket is about to take them, so the scheduler decides as late as possible.

import type { Socket } from 'node:net'
import { endLoan } from '../../../base/buffer-pool.ts'
import { headBytes } from '../../http2/frames.ts'
import { isLong, type Scheduler, type Sender } from '../../http2/scheduler.ts'
import type { Session } from '../../http2/session.ts'
import { StreamTable } from '../../http2/stream-table.ts'
import { UnsentLimit } from './unsent-limit.ts'
import { partBytes, writeParts } from './write-buffer.ts'

/** Maximum size of a turn while other responses wait. */
const sharedPartBytes = 64 * 1024

interface Chunk {
  readonly sender: Sender
  readonly bytes: Uint8Array
  readonly isEnd: boolean
  at: number
  resolve: ((isSent: boolean) => void) | undefined
}

export class SendQueue {
  readonly #socket: Socket
  readonly #session: Session
  readonly #scheduler: Scheduler
  readonly #onWritten: () => void
  readonly #chunks = new StreamTable<Chunk>()
  /** Bodies whose last frame is in the next write. */
  readonly #framedBodies: Uint8Array[] = []
  readonly #limit: UnsentLimit

  /** `onRoom` must schedule `fill` and `write`. */
  constructor(socket: Socket, session: Session, scheduler: Scheduler, onRoom: () => void) {
    this.#socket = socket
    this.#session = session
    this.#scheduler = scheduler
    this.#onWritten = () => {
      if (!this.isEmpty && session.hasWindow) onRoom()
    }
    this.#limit = new UnsentLimit(socket, this.#onWritten)
  }

  get isEmpty(): boolean {
    return this.#chunks.size === 0
  }

  /** The responses that have a chunk in the queue. */
  get waiting(): Sender[] {
    return this.#chunks.values().map(({ sender }) => sender)
  }

  /**
   * Whether a body may skip the queue, by `sendWhole`. It need not wait for 'drain': TLS reports a write a turn after
   * the kernel has taken it, and a near client has sent its next requests by then.
   */
  hasRoomFor(stream: number, sizeBytes: number): boolean {
    if (!this.isEmpty || sizeBytes > Math.min(this.#socketRoom(), this.#session.room(stream))) return false
    if (sizeBytes > this.#room()) this.#limit.renew('page')
    return sizeBytes <= this.#room()
  }

  sendWhole(stream: number, body: Uint8Array): void {
    this.#session.send(stream, body, true)
    this.#framedBodies.push(body)
  }

  /** Resolves when all bytes are in frames, or with false if the stream or the connection ends first. */
  send(sender: Sender, bytes: Uint8Array, isEnd: boolean): boolean | Promise<boolean> {
    if (this.#socket.destroyed || !this.#session.isOpen(sender.stream)) return false
    if (isEnd && this.hasRoomFor(sender.stream, bytes.length)) {
      this.sendWhole(sender.stream, bytes)
      return true
    }
    const chunk: Chunk = { sender, bytes, isEnd, at: 0, resolve: undefined }
    this.#chunks.add(sender.stream, chunk)
    if ((bytes.length === 0 || this.#isDue(chunk)) && this.#takeTurn(chunk)) return true
    return new Promise(resolve => {
      chunk.resolve = resolve
    })
  }

  cancel(stream: number): void {
    this.#chunks.get(stream)?.resolve?.(false)
    this.#chunks.delete(stream)
  }

  cancelAll(): void {
    for (const { sender } of this.#chunks.values()) this.cancel(sender.stream)
  }

  /** Makes the frames for one write. Returns whether a source may be about to add its next chunk. */
  fill(): boolean {
    if (this.isEmpty || !this.#maySend() || this.#socketRoom() <= 0) return false
    const ready = this.#ready()
    if (ready.length > 0) this.#limit.renew(ready.every(isLong) ? 'download' : 'page')
    while (
      ready.length > 0 &&
      this.#maySend() &&
      this.#room() > 0 &&
      this.#session.untakenBytes < partBytes
    ) {
      const sender = this.#scheduler.next(ready)!
      const chunk = this.#chunks.get(sender.stream)!
      const isComplete = this.#takeTurn(chunk)
      // The source may have its next chunk at hand, which less urgent responses must not overtake.
      if (isComplete && !chunk.isEnd) return true
      if (isComplete || this.#session.room(sender.stream) <= 0) ready.splice(ready.indexOf(sender), 1)
    }
    return false
  }

  write(): void {
    this.#limit.allowedBytes -= this.#session.untakenBytes
    const frames = this.#session.takeFrames()
    if (this.#socket.destroyed || frames.length === 0) return
    const isCopied = writeParts(this.#socket, frames, this.#onWritten)
    for (let body = this.#framedBodies.pop(); body !== undefined; body = this.#framedBodies.pop())
      if (isCopied) endLoan(body)
  }

  #isDue({ sender, bytes }: Chunk): boolean {
    return this.#maySend() && bytes.length <= this.#room() && this.#scheduler.next(this.#ready()) === sender
  }

  #maySend(): boolean {
    return this.#session.hasWindow && !this.#socket.writableNeedDrain
  }

  #room(): number {
    return Math.min(this.#socketRoom(), this.#limit.allowedBytes - this.#session.untakenBytes)
  }

  #socketRoom(): number {
    if (this.#socket.writableEnded) return 0
    const limit = Math.min(this.#limit.writeBytes - headBytes, 2 * partBytes)
    return limit - this.#socket.writableLength - this.#session.untakenBytes
  }

  #ready(): Sender[] {
    return this.waiting.filter(({ stream }) => this.#session.room(stream) > 0)
  }

  /** Returns whether the chunk is complete. */
  #takeTurn(chunk: Chunk): boolean {
    const { sender, bytes, isEnd, at } = chunk
    const part = bytes.subarray(
      at,
      at + Math.min(this.#room(), this.#chunks.size > 1 ? sharedPartBytes : partBytes),
    )
    chunk.at += this.#session.send(sender.stream, part, isEnd && at + part.length === bytes.length)
    if (chunk.at > at) this.#scheduler.countTurn(sender, chunk.at - at)
    if (chunk.at < bytes.length) return false
    if (isEnd) this.#framedBodies.push(bytes)
    this.#chunks.delete(sender.stream)
    chunk.resolve?.(true)
    return true
  }
}
