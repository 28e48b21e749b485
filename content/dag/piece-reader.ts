// The source of bytes for the decoder of @ipld/car.
//
// The library's own reader returns views of large buffers, which a cache would keep in memory. This one copies each
// block once, into a buffer of its own, and frees the pieces of the stream that it has read.

import { concatBytes } from '../../base/bytes.ts'
import { disposeBytes, markDisposable } from '../../base/disposable-bytes.ts'
import { Fault } from '../../base/fault.ts'

const empty = new Uint8Array(0)
/** Smaller buffers, such as those of CIDs, are left to the garbage collector. */
const disposableBytesMin = 1024

export class PieceReader {
  /** Position in the stream. */
  pos = 0
  /** The decoder trusts every length in the stream. */
  sectionBytesMax: number
  readonly #pieces: AsyncIterator<Uint8Array>
  #piece: Uint8Array = empty
  /** Position in the piece. After `seek`, it may be beyond the end. */
  #offset = 0

  constructor(pieces: AsyncIterator<Uint8Array>, sectionBytesMax: number) {
    this.#pieces = pieces
    this.sectionBytesMax = sectionBytesMax
  }

  seek(length: number): void {
    if (length < 0) throw new RangeError('a position before the current one')
    this.pos += length
    this.#offset += length
  }

  /** Looks ahead. The result is shorter at the end of the stream, and valid until the next read. */
  async upTo(length: number): Promise<Uint8Array> {
    while (this.#piece.length < this.#offset + length) if (!(await this.#readPiece())) break
    return this.#piece.subarray(this.#offset, this.#offset + length)
  }

  /** Fault bytes/too-large. Throws a RangeError at the end of the stream. */
  async exactly(length: number, seeks = false): Promise<Uint8Array> {
    const max = this.sectionBytesMax
    if (!(length <= max))
      throw new Fault('bytes/too-large', `a CAR section of ${length} bytes; the limit is ${max}`)
    if (!seeks) {
      const ahead = await this.upTo(length)
      if (ahead.length < length) throw truncated()
      return ahead
    }
    const bytes = allocate(length)
    for (let filled = 0; ;) {
      const part = this.#piece.subarray(this.#offset, this.#offset + length - filled)
      bytes.set(part, filled)
      filled += part.length
      this.seek(part.length)
      if (filled === length) return bytes
      if (!(await this.#readPiece())) throw truncated()
    }
  }

  /** Returns false at the end of the stream. */
  async #readPiece(): Promise<boolean> {
    const { done, value } = await this.#pieces.next()
    if (done) return false
    const last = this.#piece
    this.#piece = this.#offset < last.length ? concatBytes([last.subarray(this.#offset), value]) : value
    this.#offset = Math.max(0, this.#offset - last.length)
    disposeBytes(last)
    return true
  }
}

function allocate(length: number): Uint8Array {
  if (length < disposableBytesMin) return new Uint8Array(length)
  return markDisposable(new Uint8Array(Buffer.allocUnsafeSlow(length).buffer))
}

const truncated = (): Error => new RangeError('the stream ends within a section')
