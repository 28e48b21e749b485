// Stores the rest of labels that do not fit into their rows: at most 31 characters each, in blocks of a megabyte.
//
// A label never changes, and only an undo removes labels, the last one first. So the store is a stack with one number
// for its end. The rest of a label lies in one block.

export const tailBlockBytes = 1 << 20

export class Tails {
  readonly #blocks: Uint8Array[] = []
  #end = 0

  /** Position for the next label's tail. `cut` rewinds to it. */
  get end(): number {
    return this.#end
  }

  cut(end: number): void {
    this.#end = end
  }

  /** Adds at most 31 ASCII characters, and returns their position. */
  add(tail: string): number {
    const left = tailBlockBytes - (this.#end % tailBlockBytes)
    const start = tail.length <= left ? this.#end : this.#end + left
    this.#grow(start + tail.length)
    const bytes = this.#blocks[Math.floor(start / tailBlockBytes)]!
    const from = start % tailBlockBytes
    for (let i = 0; i < tail.length; i++) bytes[from + i] = tail.charCodeAt(i)
    this.#end = start + tail.length
    return start
  }

  read(start: number, length: number): string {
    const bytes = this.#blocks[Math.floor(start / tailBlockBytes)]!
    const from = start % tailBlockBytes
    let text = ''
    for (let i = from; i < from + length; i++) text += String.fromCharCode(bytes[i]!)
    return text
  }

  /** Yields the used bytes of each block without copying them. */
  *parts(): Iterable<Uint8Array> {
    for (let start = 0; start < this.#end; start += tailBlockBytes) {
      const length = Math.min(tailBlockBytes, this.#end - start)
      yield this.#blocks[start / tailBlockBytes]!.subarray(0, length)
    }
  }

  /** Loads the joined bytes of `parts`. */
  load(bytes: Uint8Array): void {
    this.#grow(bytes.length)
    this.#blocks.forEach((block, i) => {
      block.set(bytes.subarray(i * tailBlockBytes, (i + 1) * tailBlockBytes))
    })
    this.#end = bytes.length
  }

  #grow(bytes: number): void {
    while (this.#blocks.length * tailBlockBytes < bytes) this.#blocks.push(new Uint8Array(tailBlockBytes))
  }
}
