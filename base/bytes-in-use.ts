// Finds large values that responses still hold, so that they are not loaded or copied a second time.
//
// A thousand slow visitors of one file then share its bytes. The references are weak: each value in use costs a map
// entry, and none stays in memory longer. The reference is to the buffer, because responses hold views of it.

type Reference = {
  readonly buffer: WeakRef<ArrayBufferLike>
  readonly byteOffset: number
  readonly length: number
}

/** A weak reference costs the garbage collector more than it costs to read a smaller value again. */
export const inUseBytesMin = 64 * 1024

export class BytesInUse {
  readonly #references = new Map<string, Reference>()
  readonly #collected = new FinalizationRegistry<string>(key => {
    // The same value may have been loaded again since.
    if (this.#references.get(key)?.buffer.deref() === undefined) this.#references.delete(key)
  })

  get(key: string): Uint8Array | undefined {
    const reference = this.#references.get(key)
    const buffer = reference?.buffer.deref()
    return buffer && new Uint8Array(buffer, reference!.byteOffset, reference!.length)
  }

  set(key: string, { buffer, byteOffset, length }: Uint8Array): void {
    if (length < inUseBytesMin) return
    this.#references.set(key, { buffer: new WeakRef(buffer), byteOffset, length })
    this.#collected.register(buffer, key)
  }

  delete(key: string): void {
    this.#references.delete(key)
  }
}
