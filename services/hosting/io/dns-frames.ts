// DNS messages on a stream: each has its length before it, as over TCP (RFC 1035 §4.2.2).

import type { Socket } from 'node:net'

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

/** Rejects if the socket closes early. */
export function readExactly(socket: Socket, bytes: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const read = (): void => {
      const found: Buffer | null = socket.read(bytes)
      if (found === null && !socket.destroyed && !socket.readableEnded) return
      socket.off('readable', read).off('close', read).off('end', read)
      if (found?.length === bytes) resolve(found)
      else reject(new RangeError('the connection was closed'))
    }
    socket.on('readable', read).on('close', read).on('end', read)
    read()
  })
}
