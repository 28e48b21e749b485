// Collects what a connection sends within one turn of the event loop, and writes it together.
//
// The system call is the most expensive part of a small response, and each write to a TLS socket makes a record of its
// own. So the parts are joined in a buffer that all connections use again. A new buffer for each write would take more
// time, in page faults and garbage collection, than encrypting its bytes.

import { Socket } from 'node:net'
import { endLoan, releaseBuffer, takeBuffer } from '../../../base/buffer-pool.ts'
import type { ClientSocket } from './client-socket.ts'
import { writeDirectly } from './direct-writing.ts'

/** Text is written as Latin-1. */
export type Part = string | Uint8Array

/** Chunk size for writing an in-memory body, because TLS copies all that it is given. */
export const partBytes = 256 * 1024

/** Two parts of a body, with their header fields and frames. */
export const joinedBytesMax = 2 * partBytes + 16 * 1024

/** A longer body costs more to copy than the stream does. */
const directBytesMax = 16 * 1024

/** Smaller writes are not worth a pooled buffer and a callback. */
const pooledBytesMin = 16 * 1024

let shared: Buffer | undefined
const sharedBuffer = (): Buffer => (shared ??= Buffer.allocUnsafeSlow(joinedBytesMax))

/**
 * The socket may refer to a single part, and to a body after its text, until it has sent them. Others are copied.
 * Returns whether the parts may be overwritten.
 */
export function writeParts(socket: Socket, parts: readonly Part[], onWritten?: () => void): boolean {
  if (parts.length === 1 && typeof parts[0] !== 'string') {
    socket.write(parts[0]!, onWritten)
    return false
  }
  if (!('encrypted' in socket) && parts.length <= 2 && typeof parts[0] === 'string') {
    socket.cork()
    for (const part of parts) socket.write(part, 'latin1', onWritten)
    socket.uncork()
    // A stream that stands in for a socket passes its chunks on.
    return socket.writableLength === 0 && Object.getPrototypeOf(socket) === Socket.prototype
  }
  let size = 0
  for (const part of parts) size += part.length
  // TLS has encrypted or copied the bytes when `write` returns, unless it is still busy with earlier ones.
  const isFreeAfter = 'encrypted' in socket && socket.writableLength === 0 && size <= joinedBytesMax
  if (isFreeAfter) socket.write(joinInto(sharedBuffer(), parts), onWritten)
  else if (size < pooledBytesMin || size > joinedBytesMax)
    socket.write(joinInto(Buffer.allocUnsafe(size), parts), onWritten)
  else {
    const buffer = takeBuffer(size)
    socket.write(joinInto(buffer, parts), error => {
      if (!error && !socket.destroyed) releaseBuffer(buffer)
      onWritten?.()
    })
  }
  return true
}

function joinInto(buffer: Buffer, parts: readonly Part[]): Buffer {
  let at = 0
  for (const part of parts) {
    if (typeof part === 'string') buffer.write(part, at, 'latin1')
    else buffer.set(part, at)
    at += part.length
  }
  return buffer.subarray(0, at)
}

/** Maximum size of a write that combines pipelined responses. */
const pendingBytesMax = 64 * 1024

export class WriteBuffer {
  readonly #socket: ClientSocket
  #parts: Part[] = []
  #bytes = 0

  constructor(socket: ClientSocket) {
    this.#socket = socket
  }

  add(text: string, bytes?: Uint8Array): void {
    if (text !== '') this.#parts.push(text)
    if (bytes !== undefined && bytes.length > 0) this.#parts.push(bytes)
    this.#bytes += text.length + (bytes?.length ?? 0)
    if (this.#bytes > pendingBytesMax) this.flush()
  }

  /** Must be called before the turn of the event loop ends, and before any other write to the socket. */
  flush(): void {
    const parts = this.#parts
    if (parts.length === 0) return
    const socket = this.#socket
    const isDirect = this.#bytes <= directBytesMax && !socket.isSecure
    this.#parts = []
    this.#bytes = 0
    if (socket.isClosed) return
    if (isDirect) socket.countSent(writeDirectly(socket.stream, joinInto(sharedBuffer(), parts)))
    else if (!writeParts(socket.stream, parts)) return
    for (const part of parts) if (typeof part !== 'string') endLoan(part)
  }
}
