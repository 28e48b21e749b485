// Counts what a connection keeps in memory beyond its fixed cost, such as a large head that arrives slowly. These bytes
// share one limit with the responses that wait for slow clients.

import type { Socket } from 'node:net'
import { ordinaryHeadBytesMax } from '../../../base/limits/head-sizes.ts'
import type { Client, ServerContext } from '../client-limits.ts'

/** Connections without uploads or large heads never create one. */
export class HeldBytes {
  readonly #context: ServerContext
  readonly #network: string
  readonly #socket: Socket
  #bytes = 0

  constructor(context: ServerContext, { network }: Client, socket: Socket) {
    this.#context = context
    this.#network = network
    this.#socket = socket
    socket.once('close', () => this.set(0))
  }

  /** Returns false if memory is scarce and the client has more than its share. The caller must then free the bytes. */
  set(heldBytes: number): boolean {
    const { unsentBytes, meter } = this.#context
    const bytes = heldBytes > ordinaryHeadBytesMax && !this.#socket.destroyed ? heldBytes : 0
    if (bytes < this.#bytes) unsentBytes.release(this.#network, this.#bytes - bytes)
    else if (bytes > this.#bytes && !unsentBytes.acquire(this.#network, bytes - this.#bytes)) {
      meter.count('http.limited.buffers')
      return false
    }
    this.#bytes = bytes
    return true
  }
}

export const noRoomForHead = 'This edge has no memory left for header fields of this size.'
