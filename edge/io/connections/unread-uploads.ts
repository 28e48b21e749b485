// Counts the request bodies of an HTTP/2 connection that no handler has read yet against the server's limit on memory.
// Flow control bounds only each stream.

import type { HeldBytes } from './held-bytes.ts'

/** Memory of a chunk beyond its bytes. A client may send chunks of one byte. */
const chunkOverheadBytes = 256

export class UnreadUploads {
  readonly #held: HeldBytes
  readonly #byStream = new Map<number, number>()
  #totalBytes = 0

  constructor(held: HeldBytes) {
    this.#held = held
  }

  bytesOf(stream: number): number {
    return this.#byStream.get(stream) ?? 0
  }

  /** Returns false if the client has more than its share of scarce memory. The caller must then discard an upload. */
  addChunk(stream: number, sizeBytes: number): boolean {
    return this.#change(stream, sizeBytes + chunkOverheadBytes)
  }

  removeChunk(stream: number, sizeBytes: number): void {
    this.#change(stream, -sizeBytes - chunkOverheadBytes)
  }

  #change(stream: number, bytes: number): boolean {
    const ofStream = this.bytesOf(stream) + bytes
    if (ofStream === 0) this.#byStream.delete(stream)
    else this.#byStream.set(stream, ofStream)
    return this.#held.set((this.#totalBytes += bytes))
  }
}
