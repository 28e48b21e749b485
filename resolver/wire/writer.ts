// Writes messages into one reusable buffer.
//
// Exceeding the size limit is normal: the answer is then truncated. Writes past the limit do nothing and set
// `overflowed`, which the caller checks once at the end. An exception would cost a stack trace for each large answer.

import { NameCompression, pointerOffsetMax } from './name-compression.ts'

/** The length field of TCP allows no larger message (RFC 1035 §4.2.2). */
export const messageBytesMax = 0xffff
/** Room to write a name in full before it is compressed, even at the end of the largest message. */
const spareBytes = 256
/** Size up to which a loop copies faster than `set`. */
const loopBytesMax = 16

export class Writer {
  at = 0
  overflowed = false
  private limit = messageBytesMax
  private readonly buffer = Buffer.alloc(messageBytesMax + spareBytes)
  private readonly view = new DataView(this.buffer.buffer, this.buffer.byteOffset)
  private readonly names = new NameCompression(this.buffer)
  /** Most records have the same owner as the one before. */
  private lastName = ''
  private lastNameAt = 0

  /** Starts a message of at most `bytesMax` octets. */
  reset(bytesMax: number): void {
    this.at = 0
    this.overflowed = false
    this.limit = Math.min(bytesMax, messageBytesMax)
    this.names.reset()
    this.lastName = ''
  }

  u8(value: number): void {
    if (!this.room(1)) return
    this.buffer[this.at++] = value
  }

  u16(value: number): void {
    if (!this.room(2)) return
    this.view.setUint16(this.at, value)
    this.at += 2
  }

  u32(value: number): void {
    if (!this.room(4)) return
    this.view.setUint32(this.at, value)
    this.at += 4
  }

  put(bytes: Uint8Array): void {
    const { buffer, at } = this
    const { length } = bytes
    if (!this.room(length)) return
    if (length > loopBytesMax) buffer.set(bytes, at)
    else for (let i = 0; i < length; i++) buffer[at + i] = bytes[i]!
    this.at += length
  }

  /** Writes a `Name` and replaces the longest suffix that was written before with a pointer. */
  name(name: string): void {
    if (name.length === 0) this.u8(0)
    else if (name === this.lastName) this.u16(0xc000 | this.lastNameAt)
    else if (!this.overflowed) this.anotherName(name)
  }

  /** Overwrites two octets, for lengths that are known only after writing. */
  patch16(at: number, value: number): void {
    if (this.overflowed) return
    this.buffer[at] = value >>> 8
    this.buffer[at + 1] = value
  }

  /** Returns a copy of the message at the start of `sizeBytes` octets. The caller must fill the rest. */
  copy(sizeBytes = this.at): Uint8Array {
    const bytes = Buffer.allocUnsafe(sizeBytes)
    this.buffer.copy(bytes, 0, 0, this.at)
    return bytes
  }

  private anotherName(name: string): void {
    const { buffer, names, at: start } = this
    const end = start + name.length
    for (let i = 0; i < name.length; i++) buffer[start + i] = name.charCodeAt(i)
    const ownEnd = names.add(start, end)
    if (!this.room(ownEnd - start)) return
    this.at = ownEnd
    if (ownEnd === end) this.u8(0)
    else this.u16(0xc000 | names.suffixAt)
    const nameAt = ownEnd === start ? names.suffixAt : start
    if (nameAt > pointerOffsetMax) return
    this.lastName = name
    this.lastNameAt = nameAt
  }

  private room(count: number): boolean {
    if (this.at + count > this.limit) this.overflowed = true
    return !this.overflowed
  }
}

export function octets16(value: number): Uint8Array {
  return Uint8Array.of(value >>> 8, value & 0xff)
}
