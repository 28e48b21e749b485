// The messages of the channel between edges (peer-channel.ts).
//
//   message = length of the payload (4) | number of the request (4) | kind (1) | payload
//
// The payload of an error is JSON with the code and the text of a Fault.

import type { Duplex } from 'node:stream'
import { Fault, type FaultCode, faultCodes } from '../../base/fault.ts'
import { readExactly } from '../../base/io/read-exactly.ts'
import { printableText } from '../../base/text/printable-text.ts'

export interface ChannelMessage {
  readonly id: number
  readonly isError: boolean
  readonly payload: Uint8Array
}

const headBytes = 9
const errorTextMax = 500

export function writeMessage(stream: Duplex, id: number, content: Uint8Array | Fault): void {
  const isError = content instanceof Fault
  const payload = isError ? faultBytes(content) : content
  const head = Buffer.allocUnsafe(headBytes)
  head.writeUInt32BE(payload.length)
  head.writeUInt32BE(id, 4)
  head[8] = Number(isError)
  stream.write(Buffer.concat([head, payload]))
}

function faultBytes({ code, message, details }: Fault): Uint8Array {
  return Buffer.from(JSON.stringify({ code, what: message.slice(0, errorTextMax), details }))
}

/** Reads one message and leaves later bytes in the stream. Rejects if it is incomplete or too large. */
export async function readMessage(stream: Duplex, bytesMax: number): Promise<ChannelMessage> {
  const head = await readExactly(stream, headBytes)
  const length = lengthIn(head, bytesMax)
  return messageOf(head, length === 0 ? new Uint8Array() : await readExactly(stream, length))
}

/** Returns the first message and the bytes after it, or undefined if it is incomplete. Throws if it is too large. */
export function firstMessageIn(bytes: Buffer, bytesMax: number): [ChannelMessage, Buffer] | undefined {
  if (bytes.length < headBytes) return undefined
  const end = headBytes + lengthIn(bytes, bytesMax)
  return bytes.length < end
    ? undefined
    : [messageOf(bytes, bytes.subarray(headBytes, end)), bytes.subarray(end)]
}

function lengthIn(head: Buffer, bytesMax: number): number {
  const length = head.readUInt32BE()
  if (length > bytesMax) throw new Error(`a message has ${length} bytes, and the limit is ${bytesMax}`)
  return length
}

function messageOf(head: Buffer, payload: Uint8Array): ChannelMessage {
  return { id: head.readUInt32BE(4), isError: head[8] !== 0, payload }
}

/** The error that a peer sent. Its text is not trusted. */
export function faultIn({ payload }: ChannelMessage, host: string): Fault {
  try {
    const { code, what, details } = JSON.parse(Buffer.from(payload).toString())
    if (Object.hasOwn(faultCodes, code))
      return new Fault(code as FaultCode, `${host}: ${printableText(`${what}`.slice(0, errorTextMax))}`, {
        details,
      })
  } catch {
    // A malformed error is reported like an unknown one.
  }
  return new Fault('net/unreachable', `${host} answered with an unknown error`)
}
