// The messages on a connection over which an edge behind a router supplies blocks (reverse-connections.ts): a kind and
// a length in five octets, then the content.

import { Fault } from '../../base/fault.ts'
import { blockBytesMax } from '../dag/block.ts'

/** `roots`: JSON list of the complete sites. `want`: the CID of a block. `block` and `missing` answer in order. */
export const frameKinds = { roots: 1, want: 2, block: 3, missing: 4 } as const

export interface ReverseFrame {
  readonly kind: number
  readonly bytes: Buffer
}

/** Room for the largest block, or the roots of 16,000 sites. */
const frameBytesMax = blockBytesMax + 64
const headBytes = 5

export function encodeFrame(kind: number, content: string | Uint8Array = ''): Buffer {
  const bytes = Buffer.from(content)
  const head = Buffer.alloc(headBytes)
  head.writeUInt8(kind)
  head.writeUInt32BE(bytes.length, 1)
  return Buffer.concat([head, bytes])
}

/** Throws Fault `bytes/too-large`. */
export async function* decodeFrames(incoming: AsyncIterable<Uint8Array>): AsyncGenerator<ReverseFrame> {
  let parts: Uint8Array[] = []
  let length = 0
  let wanted = headBytes
  for await (const part of incoming) {
    parts.push(part)
    length += part.length
    while (length >= wanted) {
      const bytes = Buffer.concat(parts)
      const end = headBytes + bytes.readUInt32BE(1)
      if (end > frameBytesMax) throw new Fault('bytes/too-large', `a frame has ${end} bytes`)
      wanted = end
      if (length < end) {
        parts = [bytes]
        break
      }
      yield { kind: bytes[0]!, bytes: bytes.subarray(headBytes, end) }
      parts = [bytes.subarray(end)]
      length -= end
      wanted = headBytes
    }
  }
}
