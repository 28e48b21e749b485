// A call of the hosting runtime takes one connection to its Unix socket, in the frames of session-frames.ts.
//
//   edge:     request | input … | inputEnd
//   runtime:  output or errorOutput … | answer
//
// The request and the answer are JSON. The answer comes last, so a stream that broke off is never taken for whole.

import type { Socket } from 'node:net'
import { Fault } from '../../../../base/fault.ts'
import { encodeFrame, readFrames } from '../../../../base/typed-frames.ts'
import { write } from '../io/write-stream.ts'
import { kinds as sessionKinds } from '../session-frames.ts'

/** JSON that is longer than a frame begins in frames of the kind `jsonPart`. */
export const kinds = { ...sessionKinds, jsonPart: 5, json: 6 } as const

const partBytesMax = 256 * 1024
const jsonBytesMax = 16 * 1024 * 1024

export function brokenOff(cause?: unknown): Fault {
  return new Fault(
    'net/unreachable',
    'the connection between the edge and the hosting runtime was interrupted',
    {
      cause,
    },
  )
}

/** Fault net/unreachable. */
export async function sendFrames(socket: Socket, kind: number, bytes: Uint8Array): Promise<void> {
  let start = 0
  do {
    const part = bytes.subarray(start, start + partBytesMax)
    start += partBytesMax
    const partKind = kind === kinds.json && start < bytes.length ? kinds.jsonPart : kind
    await write(socket, encodeFrame(partKind, part)).catch(cause => Promise.reject(brokenOff(cause)))
  } while (start < bytes.length)
}

export function sendJson(socket: Socket, value: unknown): Promise<void> {
  return sendFrames(socket, kinds.json, Buffer.from(JSON.stringify(value)))
}

/** Joins the parts of JSON. It ends when the connection ends or fails. Fault bytes/too-large. */
export async function* receiveFrames(socket: Socket): AsyncGenerator<[kind: number, bytes: Buffer]> {
  let parts: Buffer[] = []
  let size = 0
  for await (const [kind, bytes] of readFrames(untilClosed(socket))) {
    if (kind !== kinds.jsonPart && kind !== kinds.json) {
      yield [kind, bytes]
      continue
    }
    size += bytes.length
    if (size > jsonBytesMax)
      throw new Fault('bytes/too-large', `a message has more than ${jsonBytesMax} bytes`)
    if (bytes.length > 0) parts.push(bytes)
    if (kind === kinds.jsonPart) continue
    yield [kind, Buffer.concat(parts)]
    parts = []
    size = 0
  }
}

async function* untilClosed(socket: Socket): AsyncGenerator<Uint8Array> {
  try {
    yield* socket.iterator({ destroyOnReturn: false })
  } catch {
    // The reader detects the failure by the missing last frame.
  }
}
