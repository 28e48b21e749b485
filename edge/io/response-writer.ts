// Writes the parts of HTTP/1 responses no faster than their client reads.

import type { Client, ServerContext } from './client-limits.ts'
import type { ClientSocket } from './connections/client-socket.ts'
import type { WriteBuffer } from './connections/write-buffer.ts'

export class ResponseWriter {
  readonly #context: ServerContext
  readonly #socket: ClientSocket
  readonly #client: Client
  readonly #buffer: WriteBuffer
  #wake: (() => void) | undefined

  constructor(context: ServerContext, socket: ClientSocket, client: Client, buffer: WriteBuffer) {
    this.#context = context
    this.#socket = socket
    this.#client = client
    this.#buffer = buffer
  }

  /** Resolves when the socket accepts more, with false if it is closed. */
  write(text: string, bytes?: Uint8Array): boolean | Promise<boolean> {
    if (this.#socket.isClosed) return false
    this.#buffer.add(text, bytes)
    this.#buffer.flush()
    return this.#socket.isFull ? this.#drained() : true
  }

  /** The socket accepts more, or is closed. */
  wake(): void {
    this.#wake?.()
  }

  /** Unsent bytes of all connections have a limit. Beyond it, the clients with the most are disconnected. */
  async #drained(): Promise<boolean> {
    const { unsentBytes, meter } = this.#context
    const { network } = this.#client
    const bytes = this.#socket.unsentBytes
    if (!unsentBytes.acquire(network, bytes)) {
      meter.count('http.limited.buffers')
      this.#socket.destroy()
      return false
    }
    await new Promise<void>(resolve => {
      this.#wake = resolve
    })
    this.#wake = undefined
    unsentBytes.release(network, bytes)
    return !this.#socket.isClosed
  }
}
