// DNS messages on a stream: each has its length before it, as over TCP (RFC 1035 §4.2.2).

import type { Socket } from 'node:net'
import { readExactly } from '../../../../base/io/read-exactly.ts'

const headerBytes = 12

export function framed(message: Buffer): Buffer {
  return Buffer.concat([Uint8Array.of(message.length >> 8, message.length & 0xff), message])
}

/** Rejects if the socket closes early, or if the message has no header. */
export async function readMessage(socket: Socket): Promise<Buffer> {
  const bytes = (await readExactly(socket, 2)).readUInt16BE()
  if (bytes < headerBytes) throw new RangeError('a DNS message is too short')
  return readExactly(socket, bytes)
}
