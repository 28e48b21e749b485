// The body of a request to a shield, which can be read a second time if the shield declines.
//
// A small body stays in memory. The rest of a larger one waits until the shield has accepted the request.

type Read = Promise<IteratorResult<Uint8Array>>

export const heldBytesMax = 128 * 1024
/** Memory overhead of a chunk, however small it is. */
const chunkBytes = 256

export class HeldBody implements AsyncIterable<Uint8Array> {
  readonly #source: AsyncIterator<Uint8Array>
  readonly #decided = Promise.withResolvers<void>()
  /** All reads so far, the last of which may be pending. Undefined once they exceed the limit. */
  #reads: Read[] | undefined = []
  #isOver = false

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]()
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    for (let bytes = 0; ;) {
      if (bytes > heldBytesMax) await this.#decided.promise
      if (this.#isOver) throw new Error('the shield no longer needs the body')
      if (bytes > heldBytesMax) this.#reads = undefined
      const read = this.#source.next()
      this.#reads?.push(read)
      const { done, value } = await read
      if (done) return
      bytes += value.length + chunkBytes
      yield value
    }
  }

  accept(): void {
    this.#decided.resolve()
  }

  /** Ends the first reading. Returns the whole body, or undefined if its start is gone. */
  takeBack(): AsyncIterable<Uint8Array> | undefined {
    const [reads, source] = [this.#reads, this.#source]
    this.#isOver = true
    this.#decided.resolve()
    if (reads === undefined) return undefined
    const again: AsyncIterator<Uint8Array> = {
      next: () => reads.shift() ?? source.next(),
      return: async () => (await source.return?.()) ?? { done: true, value: undefined },
    }
    return { [Symbol.asyncIterator]: () => again }
  }

  close(): void {
    this.takeBack()
    this.#source.return?.().catch(() => {})
  }
}
