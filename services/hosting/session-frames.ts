// The frames of a session between the owner of an application and its machine, over the encrypted channel.
//
//   kind (1) | length (4) | bytes
//
// The owner sends `input` and `inputEnd`. The machine sends `output` and `errorOutput`, and last `exit` with the exit
// code as one byte. Without that frame, the session has broken off.

import { Fault } from '../../base/fault.ts'

export const kinds = { input: 0, inputEnd: 1, output: 2, errorOutput: 3, exit: 4 } as const

const headBytes = 5
const frameBytesMax = 1024 * 1024

export function encodeFrame(kind: number, bytes: Uint8Array = new Uint8Array()): Buffer {
  const head = Buffer.of(kind, 0, 0, 0, 0)
  head.writeUInt32BE(bytes.length, 1)
  return Buffer.concat([head, bytes])
}

/** Fault bytes/too-large. */
export async function* readFrames(
  parts: AsyncIterable<Uint8Array>,
): AsyncGenerator<[kind: number, bytes: Buffer]> {
  let pending = Buffer.alloc(0)
  for await (const part of parts) {
    pending = Buffer.concat([pending, part])
    while (pending.length >= headBytes) {
      const end = headBytes + pending.readUInt32BE(1)
      if (end > frameBytesMax)
        throw new Fault('bytes/too-large', `a frame has more than ${frameBytesMax} bytes`)
      if (pending.length < end) break
      yield [pending[0]!, pending.subarray(headBytes, end)]
      pending = pending.subarray(end)
    }
  }
}
