// A cursor in a received message.
//
// Every read checks the remaining length first, so decoders need no checks of their own. Missing data throws Fault
// `bytes/malformed`. A DataView would throw a RangeError, which indicates a bug in this program.

import { Fault } from '../../base/fault.ts'

/** Creates the fault of all decoders; `what` names the broken rule. */
export function malformed(what: string): Fault {
  return new Fault('bytes/malformed', `DNS message: ${what}`)
}

/** V8 keeps arrays up to this size on its heap, and would first move them to pass them to C++. */
const loopBytesMax = 64

export class Reader {
  readonly bytes: Buffer
  at = 0
  /** The name behind the header, once it was read: that of the question. */
  firstName: string | undefined

  constructor(bytes: Uint8Array) {
    this.bytes = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  }

  get left(): number {
    return this.bytes.length - this.at
  }

  u8(): number {
    this.need(1)
    return this.bytes[this.at++]!
  }

  u16(): number {
    this.need(2)
    const value = (this.bytes[this.at]! << 8) | this.bytes[this.at + 1]!
    this.at += 2
    return value
  }

  u32(): number {
    return this.u16() * 0x1_0000 + this.u16()
  }

  /** Returns a copy, so that decoded data neither retains the packet nor changes with its buffer. */
  take(count: number): Uint8Array {
    this.need(count)
    const bytes = new Uint8Array(count)
    if (count > loopBytesMax) this.bytes.copy(bytes, 0, this.at, this.at + count)
    else for (let i = 0; i < count; i++) bytes[i] = this.bytes[this.at + i]!
    this.at += count
    return bytes
  }

  /** Takes the rest of record data that ends at `end`. */
  takeTo(end: number): Uint8Array {
    if (end < this.at) throw malformed('record data runs past its end')
    return this.take(end - this.at)
  }

  private need(count: number): void {
    if (count > this.left) throw malformed(`${count} octets needed at offset ${this.at}, ${this.left} left`)
  }
}
