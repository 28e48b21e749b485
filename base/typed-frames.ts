// Frames on a stream, each with a kind that its protocol defines.
//
//   kind (1) | length (4) | bytes

import { Fault } from './fault.ts'

const headBytes = 5

export function encodeFrame(kind: number, content: string | Uint8Array = ''): Buffer {
  const bytes = typeof content === 'string' ? Buffer.from(content) : content
  const head = Buffer.of(kind, 0, 0, 0, 0)
  head.writeUInt32BE(bytes.length, 1)
  return Buffer.concat([head, bytes])
}

/** Throws Fault `bytes/too-large` for a frame above `bytesMax`, which includes its head. */
export async function* readFrames(
  incoming: AsyncIterable<Uint8Array>,
  bytesMax = 1024 * 1024,
): AsyncGenerator<[kind: number, bytes: Buffer]> {
  let parts: Uint8Array[] = []
  let length = 0
  let wanted = headBytes
  for await (const part of incoming) {
    parts.push(part)
    length += part.length
    if (length < wanted) continue
    let rest = Buffer.concat(parts)
    while (rest.length >= headBytes) {
      wanted = headBytes + rest.readUInt32BE(1)
      if (wanted > bytesMax) throw new Fault('bytes/too-large', `a frame has more than ${bytesMax} bytes`)
      if (rest.length < wanted) break
      yield [rest[0]!, rest.subarray(headBytes, wanted)]
      rest = rest.subarray(wanted)
      wanted = headBytes
    }
    parts = [rest]
    length = rest.length
  }
}
