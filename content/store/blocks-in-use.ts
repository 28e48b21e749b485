// Finds blocks that readers still hold after the cache has evicted them, so that they are not loaded a second time.
//
// A thousand slow readers of one file hold its blocks long after the cache has moved on. The references are weak: each
// block in use costs a map entry, and none stays in memory longer. The reference is to the buffer, because readers
// hold views of it.

export interface BlocksInUse {
  get(key: string): Uint8Array | undefined
  set(key: string, bytes: Uint8Array): void
  delete(key: string): void
  size(): number
}

type Reference = {
  readonly buffer: WeakRef<ArrayBufferLike>
  readonly byteOffset: number
  readonly length: number
}

export function createBlocksInUse(): BlocksInUse {
  const references = new Map<string, Reference>()
  const collected = new FinalizationRegistry<string>(key => {
    // The same block may have been loaded again since.
    if (references.get(key)?.buffer.deref() === undefined) references.delete(key)
  })
  return {
    get(key) {
      const reference = references.get(key)
      const buffer = reference?.buffer.deref()
      return buffer && new Uint8Array(buffer, reference!.byteOffset, reference!.length)
    },
    set(key, { buffer, byteOffset, length }) {
      references.set(key, { buffer: new WeakRef(buffer), byteOffset, length })
      collected.register(buffer, key)
    },
    delete: key => void references.delete(key),
    size: () => references.size,
  }
}
